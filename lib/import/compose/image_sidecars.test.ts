import { expect, test } from "bun:test";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { eachInFolder } from "../../base/testing/mod.ts";
import { parseToml } from "../../host/toml/mod.ts";
import { parseServiceConfig } from "../../package/config/service_config.ts";
import { ProjectFolder, tomlText } from "../proposal/mod.ts";
import { planFiles } from "../write_files.ts";
import { COMPOSE, DOCKERFILE } from "./mod.ts";

let folder: string;
eachInFolder((path) => folder = path);

function write(files: Record<string, string>): void {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  }
}

/** Imports services, and checks that Cell reads their files. `work` has the essential to-dos, `lines` their lines. */
function imported(services: string, files: Record<string, string> = {}) {
  write({ "c.yml": `services:\n  ${services.trim()}`, ...files });
  const project = new ProjectFolder(folder);
  const proposal = COMPOSE.propose(project, "c.yml")!;
  const texts = proposal.files.slice(1).map(({ folder, settings }) => [folder.slice(6), tomlText(settings)] as const);
  for (const [name, text] of texts) parseServiceConfig(name, text);
  const work = proposal.todos.filter(({ isEssential, text }) =>
    isEssential && !text.startsWith("No service is a site")
  );
  return {
    tables: Object.fromEntries(texts.map(([name, text]) => [name, Object(parseToml(text)).cell])),
    work: work.map(({ text }) => text),
    lines: work.flatMap(({ lines = [] }) => lines),
    all: JSON.stringify(proposal),
    states: planFiles(project, proposal).slice(1).map(({ state }) => state),
  };
}

const NGINX = { "site.conf": "fastcgi_pass php:9000;" };

test("nginx becomes a sidecar of php-fpm, and serves the service's port", () => {
  const { tables, work, all } = imported(
    `web:
    image: nginx
    command: nginx-debug
    user: www
    ports: ["8080:80"]
    volumes: ["site:/var/www:ro", "./site.conf:/etc/site.conf:ro"]
    environment: [TZ=UTC, API=http://api:81]
    depends_on: [php]
  php: { image: php, volumes: ["site:/var/www"], environment: [TZ=UTC, DB_HOST=db] }
  db: { image: postgres }
  api: { image: api, environment: [SITE=http://web/a], depends_on: [web] }`,
    NGINX,
  );
  expect(Object.keys(tables)).toEqual(["php", "db", "api"]);
  expect(tables["php"]).toMatchObject({
    image: "php",
    sidecars: { web: { image: "nginx", command: ["nginx-debug"], user: "www" } },
    volumes: ["/var/www"],
    mounts: { "/etc/site.conf": "site.conf" },
    env: { TZ: "UTC", DB_HOST: "db", API: "http://api:81" },
    uses: ["db"],
    http: { port: 80 },
    aliases: ["web"],
  });
  expect(tables["api"]).toMatchObject({ uses: ["php", "db"], env: { SITE: "http://web/a" } });
  expect(work).toEqual([]);
  expect(all).toContain("web runs as a sidecar of php");
  expect(all).not.toContain("cells/web");
});

test("an image without a port becomes a sidecar too, beside a worker of the program's image", () => {
  const { tables } = imported(
    `a: { image: a, ports: [80], volumes: &v ["v:/v"] }
  b: { image: b, volumes: *v }
  c: { image: a, volumes: *v, command: work }`,
  );
  const sidecars = { b: { image: "b" }, c: ["{entrypoint}", "work"] };
  expect(tables).toMatchObject({ a: { sidecars, http: { port: 80 } } });
});

test("the service with a build is the program, and gets the sidecar's secrets and data", () => {
  const { tables, lines, all } = imported(
    `web: { image: nginx, ports: [80], command: "run --token=hidden", volumes: ["./data:/data", "./logs:/logs"] }
  app: { build: ., volumes: ["./data:/data"] }`,
    { Dockerfile: "FROM php", "data/a": "", "logs/a": "" },
  );
  expect(tables).toMatchObject({
    app: { secrets: ["WEB_PASSWORD"], sidecars: { web: { command: ["run", "--token={secret:WEB_PASSWORD}"] } } },
  });
  expect(lines).toContain("mkdir -p ../app-data/volumes/logs");
  expect(all).not.toMatch(/hidden|\\u0000|web-data|(?:push|set) web/);
});

test.each([
  ['image: b, volumes: ["v:/w"]', "a has v at /v, and b at /w"],
  ['image: b, volumes: ["v:/v", "other:/etc/a"]', "different files at /etc/a"],
  ['image: b, volumes: ["v:/v"], environment: [MODE=b]', "different values for MODE"],
  ['image: b, volumes: ["v:/v"], ports: [8080]', "Both are sites"],
  ['image: b, volumes: ["v:/v"], expose: [80]', "Both listen at 80"],
  ['image: b, volumes: ["v:/v"], scale: 2', "b has several replicas"],
  ['image: b, volumes: ["v:/v"], command: cp -r /a /v', "b may run only once"],
  ['image: postgres, volumes: ["v:/v"]', "b is a server"],
])("a service with { %s } stays apart, and the to-do says why", (keys, why) => {
  const { tables, work } = imported(
    `a: { image: a, ports: [80], volumes: ["v:/v", "own:/etc/a"], environment: [MODE=a] }\n  b: { ${keys} }`,
  );
  expect(Object.keys(tables)).toEqual(["a", "b"]);
  expect(work).toEqual([expect.stringMatching(new RegExp(`^a and b share v, .*${why}`))]);
});

test("an image of a Compose file, or with a written port, gets no HOST and PORT", () => {
  const { tables } = imported("a: { image: a, ports: [80] }\n  b: { image: b, environment: [VIRTUAL_HOST=b.test] }");
  expect(tables["a"]).toHaveProperty("port_variables", false);
  expect(tables["b"]).toHaveProperty("port_variables", false);
  for (const [expose, isWritten] of [["EXPOSE 80", true], ["", false]] as const) {
    write({ Dockerfile: `FROM a\n${expose}` });
    const { settings } = DOCKERFILE.propose(new ProjectFolder(folder), "Dockerfile")!.files[0]!;
    expect(tomlText(settings).includes("port_variables = false")).toBe(isWritten);
  }
});

test("folders and devices of the machine are printed as lines, and never written", () => {
  const { tables, lines, work } = imported(
    `a:
    image: a
    volumes: ["/mnt/nas/photos/:/library:ro", "/mnt/in:/in", "./site.conf:/a.conf:ro", "/dev/snd:/dev/snd"]
    devices: ["/dev/dri:/dev/dri:rwm", "/dev/fuse:rw", { source: /dev/ttyUSB1, target: /dev/zigbee }]`,
    NGINX,
  );
  expect(JSON.stringify(tables)).not.toMatch(/host:|\/mnt|\/dev/);
  expect(lines).toEqual([
    'mounts = { "/a.conf" = "site.conf", "/library" = "{host:/mnt/nas/photos:ro}", "/in" = "{host:/mnt/in}" }',
    'devices = ["/dev/snd", "/dev/dri", "/dev/fuse", "/dev/ttyUSB1"]',
  ]);
  parseServiceConfig("cell.toml", `[cell]\nimage = "a"\n${lines.join("\n")}`);
  expect(work.join()).toMatch(/open \/dev\/ttyUSB1 instead of \/dev\/zigbee.*remove volumes and \[cell.data\]/);
});

test.each([
  ['volumes: ["/var/run/docker.sock:/var/run/docker.sock"]', "the Docker socket is not supported"],
  ['volumes: ["/home/ann/docker.sock:/daemon:ro"]', "the Docker socket is not supported"],
  ['volumes: ["/:/host:ro"]', "is the whole machine"],
  ['volumes: ["/proc:/host/proc:ro"]', "could control the machine"],
  ['volumes: ["/mnt/../proc:/a:ro"]', 'contains ".."'],
  ['volumes: ["~/photos:/a:ro"]', "is left out"],
  ['volumes: ["/dev/sda:/dev/sda"]', "the machine's disks"],
  ['devices: ["/dev/sda1:/dev/xvdc"]', "the machine's disks"],
  ['devices: ["nvidia.com/gpu=all"]', "is left out"],
  ["privileged: true", "privileged is not carried over"],
  ["network_mode: host", "network_mode is not carried over"],
  ['ports: ["53:53/udp"]', "53/udp is not reachable"],
])("no line is printed for { %s }", (keys, why) => {
  const { work, lines } = imported(`a: { image: a, ${keys} }`);
  expect([work, lines]).toEqual([[expect.stringContaining(why)], []]);
});

test("services that share a folder of the machine stay apart, and each gets its line", () => {
  const { lines } = imported('a: { image: a, volumes: &v ["/mnt/zz:/media"] }\n  b: { image: b, volumes: *v }');
  expect(lines).toEqual(Array(2).fill('mounts = { "/media" = "{host:/mnt/zz}" }'));
});
