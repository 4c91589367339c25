import { expect, test } from "bun:test";
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { CellError } from "../base/mod.ts";
import type { Random } from "../base/sim/mod.ts";
import {
  eachInFolder,
  forEachFixedSeed,
  inLongRun,
  mutateJson,
  mutateText,
  seedCount,
  SOAK_LIMIT_MS,
} from "../base/testing/mod.ts";
import { parseServiceConfig } from "../package/mod.ts";
import { readApp } from "../project/app/mod.ts";
import { Variables } from "./compose/variables.ts";
import { type Import, planFiles, ProjectFolder, proposeImport, writeFiles } from "./mod.ts";

const SEEDS = seedCount(1, 40, 3000);
const PASSWORD = "hidden4Word7";
const PIECES = [
  ..."\n\t\"'#:-$&*[{\u00a0\u2028",
  ...["${DB_PASSWORD}", "${DB_PASSWORD}", "${UNSET}", "{port}", "{data}", "{secret:A}", " #", " && ", "''", "../../"],
];
const ENV_FILE = `TAG=1\nexport MODE="a b" # c\nDB_PASSWORD=${PASSWORD}\n`;
const PROCFILE = `web: A=1 node a.js -p $PORT\n# b\nworker: run "a b" --password c1\nrelease: a && b\nclock: a\n`;
/** A service gets a few of these, so that a mutation often hits each. */
const SERVICE_KEYS = Object.entries({
  build: { context: ".", dockerfile_inline: "FROM a\nEXPOSE 80", target: "a", args: ["A=b"] },
  command: "serve --host db 'a b'",
  entrypoint: ["sh", "-c"],
  environment: ["URL=postgres://app:${DB_PASSWORD}@db:5432/app", "A_TOKEN=abcdefg", "MODE", "WEB=http://web:81"],
  env_file: [{ path: ".env", required: false }],
  ports: ["8080:80", { target: 81, published: "81", protocol: "tcp" }],
  expose: [90],
  volumes: ["data:/data", "./a.js:/a.js:ro", { type: "bind", source: "./b", target: "/b", content: "b" }],
  configs: [{ source: "site", target: "/c" }],
  secrets: ["key", { source: "key", target: "k" }],
  depends_on: { db: { condition: "service_healthy" }, migrate: { condition: "service_completed_successfully" } },
  healthcheck: { test: ["CMD", "curl", "http://localhost:80/up"], start_period: "1m" },
  deploy: { replicas: 2 },
  extends: { service: "db" },
  links: ["db:sql"],
  network_mode: "service:web",
  user: "1:1",
  working_dir: "/app",
  stop_signal: "SIGINT",
  stop_grace_period: "5s",
});
/** The keys of a service that lead to sites, devices and folders of the machine. */
const HOST_KEYS = Object.entries({
  labels: {
    "traefik.http.routers.a.rule": "Host(`a.example.com`) && !PathPrefix(`/b`)",
    "traefik.http.routers.a.middlewares": "b,c@docker",
    "traefik.http.middlewares.b.chain.middlewares": "b,c",
    "traefik.http.middlewares.c.ipallowlist.sourcerange": "10.0.0.0/8",
    "traefik.http.services.a.loadbalancer.server.port": "80",
    "caddy": "b.example.com",
    "caddy.1_handle_path": "/a/*",
    "caddy.1_handle_path.reverse_proxy": "{{upstreams 80}}",
  },
  environment: { VIRTUAL_HOST: "c.example.com", VIRTUAL_PORT: "80" },
  devices: ["/dev/dri:/dev/dri:rw", { source: "/dev/kvm", target: "/dev/a" }],
  volumes: ["/mnt/photos:/photos:ro", "~/a:/a"],
  healthcheck: { test: "pg_isready -U ${DB_PASSWORD}", interval: "5s", retries: 3 },
  ports: ["127.0.0.1:81:80"],
});
/** Projects whose files one of the recipes reads. An object is a file of JSON. */
const PROJECTS: readonly Record<string, string | object>[] = [
  {
    "Cargo.toml": '[workspace]\nmembers = ["a/*"]\n[package]\nname = "shop"\n[[bin]]\nname = "b"\npath = "b.rs"\n',
    "a/b/Cargo.toml": '[package]\nname = "c"\n[dependencies]\naxum = "1"\nsqlx = { features = ["postgres"] }\n',
    "a/b/src/main.rs": 'TcpListener::bind("0.0.0.0:3000"); Connection::open("data/a.db")',
  },
  {
    "pom.xml": "<java.version>21</java.version> spring-boot-maven-plugin <artifactId>postgresql</artifactId>",
    "src/main/java/A.java": "package a.b;\n@SpringBootApplication void main(",
    "src/main/resources/application.properties": "spring.datasource.url=jdbc:h2:file:./data/a\n",
  },
  { "build.gradle": 'application { mainClass = "a.B" }', "src/main/java/B.java": "void main( HttpServer" },
  { "hugo.toml": 'baseURL = "https://example.com/"\ntheme = "a"', "content/a.md": "a" },
  {
    "package.json": { name: "shop", workspaces: ["apps/*", "!apps/c"], packageManager: "npm@10.0.0" },
    "pnpm-workspace.yaml": "packages:\n  - apps/*\n",
    "apps/a/package.json": { name: "a", scripts: { start: "node a.js" }, dependencies: { b: "*", pg: "8" } },
    "apps/b/package.json": { name: "b", scripts: { build: "tsc" }, devDependencies: { a: "*" } },
  },
  {
    "requirements.txt": "django==5.0\ngunicorn\npsycopg\n",
    "manage.py": "",
    "shop/wsgi.py": 'setdefault("DJANGO_SETTINGS_MODULE", "shop.settings")\napplication = get_wsgi_application()',
    "shop/settings.py": 'DEBUG = env("DEBUG", True)\nSECRET_KEY = env("KEY")\nURL = env("DATABASE_URL")\n',
    "uwsgi.ini": "attach-daemon = ./manage.py work\n",
  },
];

let folder: string;
eachInFolder((path) => folder = path);

function oddCompose(random: Random): string {
  const service = (): object => ({
    image: "shop:${TAG:-2}",
    ...Object.fromEntries(SERVICE_KEYS.filter(() => random.withProbability(0.25))),
  });
  const db = { image: "postgres", environment: { POSTGRES_PASSWORD: "${DB_PASSWORD}" } };
  const file = {
    services: { web: service(), [random.pick(["migrate", "My_Worker"])]: service(), db },
    configs: { site: { content: "a" } },
    secrets: { key: { environment: "DB_PASSWORD" } },
  };
  const oddString = (json: string): string =>
    random.withProbability(0.05) ? JSON.stringify(mutateText(JSON.parse(json), random, PIECES)) : json;
  const withOddStrings = (): string => JSON.stringify(file).replace(/"[^"]*"/g, oddString);
  return random.pick([
    withOddStrings,
    withOddStrings,
    () => mutateJson(file, random),
    () => mutateText(Bun.YAML.stringify(file, null, 2), random, PIECES),
  ])();
}

/** Expects a refusal that names one of `places`, or settings that load. Neither may show the password of `.env`. */
function expectSoundImport(files: Record<string, string>, places = /compose\.yaml|Procfile|\.env/): void {
  const project = new ProjectFolder(join(folder, "shop"));
  rmSync(project.path, { recursive: true, force: true });
  mkdirSync(project.path);
  for (const [name, text] of Object.entries({ "a.js": "", ".env": ENV_FILE, ...files })) {
    mkdirSync(dirname(join(project.path, name)), { recursive: true });
    writeFileSync(join(project.path, name), text);
  }
  let proposal: Import;
  try {
    proposal = proposeImport(project);
  } catch (error) {
    if (!(error instanceof CellError) || error.code !== "INVALID_ARGUMENT") throw error;
    expect(error.message).toMatch(places);
    return expect(error.message).not.toContain(PASSWORD);
  }
  const planned = planFiles(project, proposal);
  for (const { path } of planned) expect(join(path)).toMatch(/^(?:cell\.toml|cells\/[a-z\d-]+\/[^/]+)$/);
  // Zero bytes surround the mark of a password.
  expect(JSON.stringify(proposal).match(`.{0,60}(?:${PASSWORD}|\\\\u0000)`)?.[0]).toBeUndefined();
  writeFiles(project, planned);
  expect(readdirSync(folder)).toEqual(["shop"]);
  if (proposal.files.length > 1) expect(readApp(project.path).services).toHaveLength(proposal.files.length - 1);
  else parseServiceConfig("cell.toml", readFileSync(join(project.path, "cell.toml"), "utf8"));
}

test("an odd Compose file is refused, or becomes an application that loads", async () => {
  await forEachFixedSeed(SEEDS, (random) => expectSoundImport({ "compose.yaml": oddCompose(random) }));
}, SOAK_LIMIT_MS);

test("odd labels, devices and folders are refused, or become an application that loads", async () => {
  await forEachFixedSeed(SEEDS, (random) => {
    const keys = Object.fromEntries(HOST_KEYS.filter(() => random.withProbability(0.4)));
    const web = mutateJson({ image: "shop", ...keys }, random);
    expectSoundImport({ "compose.yaml": `{ "services": { "web": ${web} } }` });
  });
}, SOAK_LIMIT_MS);

test("a project with an odd build file is refused, or becomes settings that load", async () => {
  await forEachFixedSeed(SEEDS, (random) => {
    const files = Object.entries(random.pick(PROJECTS));
    const [odd] = random.pick(files);
    const textOf = (name: string, content: string | object): string => {
      if (typeof content === "string") return name === odd ? mutateText(content, random, PIECES) : content;
      return name === odd ? mutateJson(content, random) : JSON.stringify(content);
    };
    // A zero byte of a file would count as the mark of a password.
    const texts = files.map(([name, content]) => [name, textOf(name, content).replace(/\0|\\u0000/g, "")]);
    expectSoundImport(Object.fromEntries(texts), new RegExp(`^importing |${RegExp.escape(basename(odd))}`));
  });
}, SOAK_LIMIT_MS);

test("an odd Procfile is refused, or becomes an application that loads", async () => {
  await forEachFixedSeed(SEEDS, (random) => expectSoundImport({ Procfile: mutateText(PROCFILE, random, PIECES) }));
}, SOAK_LIMIT_MS);

test("a quoted value of an env file is read as it was written, whatever the comments say", async () => {
  await forEachFixedSeed(10 * SEEDS, (random) => {
    const value = mutateText("a b", random, PIECES).replace(/[\0\r]/g, "");
    const comment = `# ${value.replaceAll("\n", "")}`;
    const text = `${comment}\nA="${value.replace(/["\\$]/g, "\\$&")}" ${comment}\nB=\${A} ${comment}`;
    const read = new Variables(() => undefined, (use) => use.value ?? "").readFile(text, ".env");
    expect([...read.values()].map(({ text }) => text)).toEqual([value, value]);
  });
}, SOAK_LIMIT_MS);

test("the command of a Procfile prints what its line prints in a shell", async () => {
  const starts = ["", "", "exec ", "command ", "! ", "A=1\t", 'A=-x="a b" ', "A=a\\ b ", "A=${B:-a b} ", "cd . && "];
  const words = ["a", "'a b'", '"a #b"', '"a && b"', "a\\ #b", '"a\\"b"', "''", "$B", "'\u2028'"];
  const ends = ["", "", " # a", " # it's && b", " && A=1", " && eval echo b"];
  const printed = (command: string[]): string => Bun.spawnSync(command, { cwd: folder }).stdout.toString();
  await forEachFixedSeed(SEEDS, (random) => {
    const line = `${random.pick(starts)}printf %s, ${random.pick(words)} ${random.pick(words)}${random.pick(ends)}`;
    writeFileSync(join(folder, "Procfile"), `web: ${line}`);
    const { settings } = proposeImport(new ProjectFolder(folder)).files[1]!;
    expect(printed(settings.find(({ key }) => key === "command")!.value as string[]), line).toBe(
      printed(["sh", "-c", line]),
    );
  });
}, SOAK_LIMIT_MS);

test.each([
  "a: !!pairs [a: b]",
  '"a\\0": b',
  "environment: { A: !!binary ADkA }",
  'secrets: [""]',
  "secrets: [$DB_PASSWORD]",
  "build: { target: $DB_PASSWORD }",
  "configs: [{ source: site, target: / }]",
])("a service with %s is refused, or loads", (keys) => {
  expectSoundImport({ "compose.yaml": `services: { web: { image: a, ${keys} } }\nconfigs: { site: { content: a } }` });
});

inLongRun("a Compose file that is too deep for the parser's stack is refused", () => {
  expectSoundImport({ "compose.yaml": `${"- ".repeat(20_000)}a\nb` });
});
