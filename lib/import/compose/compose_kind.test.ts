import { expect, test } from "bun:test";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { withSecrets } from "../../base/mod.ts";
import { eachInFolder } from "../../base/testing/mod.ts";
import { parseToml } from "../../host/toml/mod.ts";
import { TestHome } from "../../service/testing/mod.ts";
import { buildPackage } from "../../package/mod.ts";
import { ProjectFolder } from "../proposal/project_folder.ts";
import type { Proposal } from "../proposal/proposal.ts";
import { tomlText } from "../proposal/toml_text.ts";
import { planFiles, writeFiles } from "../write_files.ts";
import { COMPOSE, DOCKERFILE } from "./mod.ts";

let folder: string;
eachInFolder((path) => folder = path);

interface Imported {
  readonly proposal: Proposal;
  /** The table `[cell]` or `[app]` of each folder. */
  readonly tables: Record<string, unknown>;
  readonly todos: string;
}

/** Imports a project whose first file is the marker. Essential work begins with "!". */
function imported(files: Record<string, string | Uint8Array>, kind = COMPOSE): Imported {
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), content);
  }
  const proposal = kind.propose(new ProjectFolder(folder), Object.keys(files)[0]!)!;
  const tables = proposal.files.map((
    { folder, settings },
  ) => [folder.replace("cells/", ""), Object.values(parseToml(tomlText(settings)))[0]]);
  // Most files here have no site, which `sites.test.ts` covers.
  const todos = proposal.todos.filter(({ text }) => !text.startsWith("No service is a site")).map((
    { isEssential, at, text, lines = [] },
  ) => `${isEssential ? "!" : ""}${at} ${text} ${lines}`);
  return { proposal, tables: Object.fromEntries(tables), todos: todos.join("\n") };
}

test("a password becomes one secret wherever it stands", () => {
  const { proposal, tables, todos } = imported({
    "c.yml": `services:
  web:
    image: shop
    env_file: web.env
    command: serve --db-password 'hidden@1' --token=hidden5
    environment:
      - URL=postgres://app:hidden%401@db/app?a=$$b
      - DSN=Server=db;Password=hidden@1
      - CACHE=redis://:\${R:-hidden2}@cache
      - MAX_TOKENS=100
    secrets: [tls]
  db: { image: "postgres:17", environment: { POSTGRES_PASSWORD: $DB_PASSWORD }, volumes: ["db:/data"] }
  cache:
    image: redis
    command: redis-server --requirepass hidden2
    healthcheck: { test: redis-cli -a hidden2 ping }`,
    ".env": "DB_PASSWORD=hidden@1",
    "web.env": "STRIPE_KEY=hidden3\nHOOK=https://example.com/hidden4a1b2c3d4e5f6a7b8c9d0\nBASIC_AUTH=ann:hidden6",
  });
  expect(JSON.stringify(proposal)).not.toMatch(/hidden|\\u0000/);
  expect(tables).toMatchObject({
    ".": { generated_secrets: ["DB_PASSWORD", "CACHE_PASSWORD"] },
    web: {
      uses: ["db", "cache"],
      mounts: { "/run/secrets/tls": "{secret:TLS}" },
      env: { URL: { template: "postgres://app:${DB_PASSWORD}@db/app?a=$$b" }, MAX_TOKENS: "100" },
    },
    db: { secrets: ["DB_PASSWORD"], tcp: { port: 5432 }, data: { open_files: true } },
    cache: { command: ["redis-server", "--requirepass", "{secret:CACHE_PASSWORD}"] },
  });
  expect(todos).toContain("STRIPE_KEY, HOOK and BASIC_AUTH from web.env");
});

test.each([
  "environment: [PUBLIC_DB_PASSWORD=hidden, PASS_ADMIN=hiddena, API_KEY_MAPS=hiddenb, DBPW=hiddenc, REDIS_AUTH=hiddend]",
  "environment: [DOOR=X7hidden9q]",
  'environment: ["A=postgres://ann:$$hidden@db", "B=amqp://ann:hidden/a@mq", "C=https://hidden@example.com"]',
  'environment: ["A=open $DOOR"]',
  "env_file: .env",
  "build: { args: [A=$DOOR] }",
  `command: [sh, -c, "DB_PASS=hiddena run; curl -u ann:hiddenb -H 'Authorization: Bearer hiddenc'"]`,
  `command: [psql, -c, "create user ann password 'hidden'"]`,
  "command: curl -u ann:hidden",
  "command: mongosh -u ann -p hidden",
  "command: mc alias set s3 http://s3 ann hidden",
  'command: [redis-server, --requirepass, "a hidden"]',
  "environment: [PASSWORD=hidden], volumes: [{ target: /a, content: login hidden }]",
  'working_dir: "/${A_KEY:-hidden}", volumes: ["a:/${A_KEY:-hidden}"]',
])("no password is written or printed: %s", (keys) => {
  const { proposal, todos } = imported({ "c.yml": `services: { a: { image: a, ${keys} } }`, ".env": "DOOR=hidden2" });
  expect(JSON.stringify(proposal)).not.toMatch(/hidden|\\u0000/);
  expect(todos).toMatch(/^!/m);
});

test("settings from a .env stay plain, and are named", () => {
  const env = {
    GREETING: "hello",
    B: "1024MB",
    C: "s3.example.com",
    CHARSET: "utf8mb4",
    TLS_KEY: "./a",
    AI_KEY: "user_provided",
  };
  const { tables, todos } = imported({
    "c.yml": "services: { a: { image: a, env_file: .env } }",
    ".env": Object.entries(env).map((pair) => pair.join("=")).join("\n"),
  });
  expect(tables["a"]).toEqual({ image: "a", port_variables: false, env });
  expect(todos).toMatch(/plain text.*: GREETING, B, C, CHARSET/);
});

test("a program's own login is generated, and is never a fixed name", () => {
  const { tables, proposal } = imported({
    "c.yml": `services:
  a: { image: shop, environment: [SHOP_ADMIN_KEY=one, OTHER_ADMIN_KEY=two, PASSWORD=changeme] }
  b: { image: b, environment: [INIT_PASSWORD=$SERVICE_USER_B, SERVICE_BASE64_B, APP_KEY=$SERVICE_BASE64_B] }`,
  });
  expect(tables["."]).toHaveProperty("generated_secrets", [
    "SERVICE_BASE64_B_2",
    "SHOP_ADMIN_KEY",
    "PASSWORD",
    "INIT_PASSWORD",
  ]);
  expect(tables["b"]).toHaveProperty("env.APP_KEY.template", "${SERVICE_BASE64_B_2:0:32}");
  expect(JSON.stringify(proposal)).not.toContain("userb");
});

test.each([
  ['env_file: "a;b"', "--env-file a\\;b"],
  [`environment: { VIRTUAL_HOST: 'a"b' }`, `hosts = ['a"b']`],
  ['volumes: ["v:/v:ro"]', "/v is writable"],
  ["depends_on: [b]", "depends_on b is not carried over"],
  ['ports: ["21-23:21-23"]', "each further port"],
  ['command: [echo, "{host}"]', "Cell replaces {host}"],
  ['volumes: ["/etc/localtime:/etc/localtime:ro"]', "needs tzdata in the image"],
])("a difference is named, with lines that are safe to paste: %s", (keys, text) => {
  expect(imported({ "c.yml": `services: { a: { image: a, ${keys} } }` }).todos).toContain(text);
});

test("one word may be the user, the password, the host and the database", () => {
  const { tables } = imported({
    "c.yml": `services:
  web: { image: shop, environment: { URL: "postgres://my_db:my_db@my_db/my_db", DB_HOST: pg, DB_USER: my_db } }
  my_db: { image: postgres, container_name: pg, environment: [POSTGRES_PASSWORD=my_db] }`,
  });
  const URL = { template: "postgres://my_db:${POSTGRES_PASSWORD}@my_db/my_db" };
  expect(tables["web"]).toMatchObject({ uses: ["my-db"], env: { URL, DB_HOST: "pg", DB_USER: "my_db" } });
});

test("ports come from the file, and none becomes public", () => {
  const { tables, todos } = imported({
    "c.yml": `services:
  gateway: { image: nginx, ports: [{ target: 80, published: 80 }, "[::1]:2222:22"], volumes: ["./site.conf:/etc/site.conf:ro"] }
  web: { image: web, environment: ["API=http://api:3000/v1"], healthcheck: { test: "curl -f localhost:3000/up" } }
  api: { image: api, privileged: true, colour: red, platform: linux/amd64 }`,
    "site.conf": "proxy_pass http://web:3000;",
  });
  expect(tables["app-gateway"]).toHaveProperty("http", { port: 80 });
  expect(tables).toMatchObject({
    "app-gateway": { source: "../..", mounts: { "/etc/site.conf": "site.conf" } },
    web: {
      http: { port: 3000, health: "/up" },
      env: { API: "http://api:3000/v1" },
    },
  });
  expect(tables["api"]).toHaveProperty("cluster.where", ["arch=x64"]);
  expect(todos).toContain("[cell.ports],2222 = 22");
  expect(todos).toMatch(/^c.yml:2 app-gateway is not public.*hosts = /m);
  expect(todos).toMatch(/!c.yml:4 api: privileged is not.*\nc.yml:4 api: colour is not/);
});

test("anchors, overrides, extends, include, profiles and Windows files are read as Compose reads them", () => {
  const text = `\ufeffx-a: &a { A: "\${NONE:-\${ONE}}", B: 2, C: 010 }
include: [sub/more.yml]
services:
  web: { extends: { file: sub/more.yml, service: base }, environment: { <<: *a, B: true, TWO: }, user: ann }
  debug: { image: debug, profiles: [debug] }`;
  const { tables } = imported({
    "c.yml": Buffer.from(`\ufeff${text.replaceAll("\n", "\r\n")}`, "utf16le"),
    "more.yml": "services:\n  web:\n    command: b 'c d'\n    environment: [D=4]\n    user: !reset null",
    "sub/more.yml": "services: { base: { image: base, command: [a], env_file: [{ path: e }] } }",
    "sub/e": "E_NAME='$ONE'",
    ".env": 'COMPOSE_FILE=c.yml:more.yml\nexport ONE=1 # one\nTWO="$ONE\\n"',
  });
  expect(Object.keys(tables)).toEqual([".", "base", "web"]);
  expect(tables["web"]).toEqual({
    image: "base",
    port_variables: false,
    command: ["b", "c d"],
    env: { A: "1", B: "true", C: "8", D: "4", E_NAME: "$ONE", TWO: "1\n" },
  });
});

test("sources stay in the image, a migration runs before the release, and data is not left behind in silence", () => {
  const { tables, todos } = imported({
    "c.yml": `services:
  web:
    build: .
    volumes: [".:/app", /app/node_modules, "./uploads:/uploads"]
    depends_on: { schema: { condition: service_completed_successfully } }
  worker: { build: { context: . }, volumes: [{ type: bind, source: ./uploads, target: /in }] }
  schema: { build: ., command: ./migrate }`,
    Dockerfile: "FROM node\nCOPY ./ /app",
    "uploads/cat.jpg": "",
  });
  const image = "dockerfile:Dockerfile";
  expect(tables).toMatchObject({
    web: { image, volumes: ["/uploads"], before_release: ["{entrypoint}", "./migrate"] },
    worker: { image },
  });
  expect(tables).not.toHaveProperty("schema");
  expect(tables).not.toHaveProperty("web.mounts");
  expect(todos).toMatch(/!c.yml:4 web: \/uploads starts without.*cell data push web/);
  expect(todos).toContain("!c.yml:6 web and worker share ./uploads");
});

test("a file that was mounted writable is said to be read-only", () => {
  const { todos } = imported({
    "c.yml": 'services:\n  web: { image: a, volumes: ["./state.json:/state.json", "./a.conf:/a.conf:ro"] }',
    "state.json": "{}",
    "a.conf": "",
  });
  expect(todos).toContain("web: ./state.json is packed, and read-only");
  expect(todos).not.toContain("a.conf");
});

test("Coolify's variables and files are filled in", () => {
  const { tables, proposal } = imported({
    "c.yml": `services:
  web:
    image: web
    environment: [SERVICE_URL_WEB_8000, APP_KEY=$SERVICE_BASE64_A, A=$NAMED, "B=\${NAMED:-b}"]
    volumes: [{ type: bind, source: ../a, target: /etc/a.conf, content: $text }]`,
  });
  expect(tables["web"]).toMatchObject({
    http: { port: 8000 },
    env: { APP_KEY: { template: "${SERVICE_BASE64_A:0:32}" }, A: "b" },
  });
  expect(proposal.otherFiles).toEqual([{ path: "cells/web/a.conf", text: "$text" }]);
});

test.each([
  ["", "c.yml: expected 1 to 100 services"],
  ["services:\n  a:\n    image:\u00a0b\n    user: c", "c.yml:3: invalid YAML: replace the no-break space"],
  ["services:\n\ta: 1", "c.yml:2: invalid YAML: indent with spaces"],
  ["services:\n  a:\n    image: ${A", "c.yml:3: expected a }"],
  ["services: { a: { extends: a } }", "form a circle"],
  ["a: &a [*a]", "counting each use of an alias"],
  [
    `a: &a [${"1,".repeat(40)}]\nb: &b [${"*a,".repeat(40)}]\nc: [${"*b,".repeat(40)}]`,
    "counting each use of an alias",
  ],
])("a malformed file is refused with its position: %#", (text, message) => {
  expect(() => imported({ "c.yml": text })).toThrow(message);
});

test("variables that double each other are refused", () => {
  expect(() => imported({ "c.yml": "", ".env": `A=a\n${"A=$A$A\n".repeat(40)}` })).toThrow("exceed 4 MiB");
});

test("the last stage of a Dockerfile gives the port, the check and the data", () => {
  const Dockerfile = `FROM a AS base\nENV PORT 8080\nVOLUME ["/data"]\nFROM b\nEXPOSE 1\nFROM base
expose 22 \${PORT}/tcp\nHEALTHCHECK CMD curl -f \\\n http://localhost:$PORT/up || exit 1`;
  expect(imported({ Dockerfile }, DOCKERFILE).tables["."]).toMatchObject({
    image: "dockerfile:Dockerfile",
    http: { port: 8080, health: "/up" },
    data: {},
  });
});

test("Coolify merges a list of variables into a mapping", () => {
  const { tables } = imported({
    "c.yml": `# slogan: a
x-a: &a [A=1]
services: { a: { image: a, environment: { <<: *a, SERVICE_URL_A_81: $SERVICE_URL_A_81 } } }`,
  });
  expect(tables["a"]).toMatchObject({ env: { A: "1" }, http: { port: 81 } });
});

test("the time zone's file does not become a folder", () => {
  const { tables } = imported({ "c.yml": 'services: { a: { image: a, volumes: ["zone:/etc/localtime:ro"] } }' });
  expect(tables["a"]).toEqual({ image: "a", port_variables: false });
});

test.each([
  `command: [sh, -c, "printf '%s|' $A_KEY 'a $A_KEY' \\"it's $A_KEY\\""]`,
  `command: ["printf '%s|' $A_KEY 'a $A_KEY' \\"it's $A_KEY\\""], entrypoint: /bin/sh -u -ec`,
])("a shell does not interpret a secret in its script: %s", (keys) => {
  const { tables } = imported({ "c.yml": `services: { a: { image: a, ${keys} } }`, ".env": "A_KEY=hidden" });
  const { entrypoint = [], command } = tables["a"] as { entrypoint?: string[]; command: string[] };
  const env = { A_KEY: `two  words $b'"` };
  const { stdout } = Bun.spawnSync([...entrypoint, ...command].map((word) => withSecrets(word, env)), { env });
  expect(String(stdout)).toBe(`${env.A_KEY}|a ${env.A_KEY}|it's ${env.A_KEY}|`);
});

test("a secret in a script whose quotes are unclear is named", () => {
  const { tables, todos } = imported({
    "c.yml": `services: { a: { image: a, command: [sh, -c, "cat <<'E'\\n$A_KEY\\nE"] } }`,
    ".env": "A_KEY=hidden",
  });
  expect(tables["a"]).toMatchObject({ command: ["sh", "-c", "cat <<'E'\n{secret:A_KEY}\nE"] });
  expect(todos).toContain("Cell cannot quote A_KEY");
});

test("a worker that shares a volume with its site becomes a sidecar, with its own variables", () => {
  const { tables, todos } = imported({
    "c.yml": `services:
  web: { image: a, ports: [80], volumes: ["./data:/data"], environment: [A=1, B=2] }
  jobs:
    image: a
    command: bundle exec sidekiq
    volumes: ["./data:/data"]
    environment: [A=1, "API=http://my_api:81"]
    healthcheck: { test: curl localhost }
  my_api: { image: b }`,
    "data/cat.jpg": "",
  });
  const jobs = ["env", "-uB", "API=http://my_api:81", "{entrypoint}", "bundle", "exec", "sidekiq"];
  expect(tables["web"]).toMatchObject({ sidecars: { jobs }, aliases: ["jobs"] });
  expect(tables).not.toHaveProperty("jobs");
  expect(todos.match(/^!.*/gm)).toEqual([expect.stringContaining("cell data push web")]);
});

test.each([
  "image: a, user: ann",
  "image: a, expose: [80]",
  "image: a, environment: [A_KEY=hidden]",
  `image: b, command: sh -c 'chown 1 /v; cp /a /v'`,
])("a shared volume is left to do beside: %s", (keys) => {
  const text = `services: { a: { image: a, ports: [80], volumes: ["v:/v"] }, b: { volumes: ["v:/v"], ${keys} } }`;
  expect(imported({ "c.yml": text }).todos).toContain("!c.yml:1 a and b share v");
});

test("jobs of other images come first, and one that only changes owners is left out", () => {
  const { tables, todos } = imported({
    "c.yml": `services:
  web: { image: a, volumes: ["v:/v"] }
  owners: { image: busybox, volumes: ["v:/v"], command: chown -R 1000 /v }
  migrate: { image: b }
  prepare: { image: postgres, command: [--version] }
  db: { image: postgres, depends_on: { prepare: { condition: service_completed_successfully } } }`,
  });
  expect(tables).toMatchObject({ web: { after: ["migrate"] }, db: { after: ["prepare"] }, migrate: { uses: ["db"] } });
  expect(tables["prepare"]).toEqual({
    image: "postgres:18",
    before_release: ["{entrypoint}", "--version"],
    entrypoint: ["sleep", "3650d"],
    port_variables: false,
  });
  expect(todos).not.toContain("!");
});

test("a server's default password and that for a mail catcher are generated", () => {
  const { tables, todos } = imported({
    "c.yml": `services:
  web:
    image: a
    environment: ["Q=amqp://guest:guest@mq", S3_HOST=s3, ACCESS_KEY=minioadmin, S3_SECRET=minioadmin, SMTP_HOST=mail, SMTP_PASS=x]
  mq: { image: rabbitmq }
  s3: { image: minio/minio }
  mail: { image: mailpit }`,
  });
  expect(tables).toMatchObject({
    ".": { generated_secrets: ["RABBITMQ_DEFAULT_PASS", "MINIO_ROOT_PASSWORD", "SMTP_PASS"] },
    web: {
      env: {
        Q: { template: "amqp://guest:${RABBITMQ_DEFAULT_PASS}@mq" },
        ACCESS_KEY: "minioadmin",
        S3_SECRET: { template: "${MINIO_ROOT_PASSWORD}" },
      },
    },
    s3: { env: { MINIO_ROOT_USER: "minioadmin" }, secrets: ["MINIO_ROOT_PASSWORD"] },
  });
  expect(todos).not.toContain("!");
});

test("a worker that repeats the volumes and the address of its site is no site", () => {
  const { tables } = imported({
    "c.yml": `services:
  b: { image: a, environment: [SERVICE_URL_A_81], volumes: &v ["v:/v"], command: work }
  a: { image: a, environment: [SERVICE_URL_A_81], volumes: { <<: *v } }`,
  });
  expect(tables["a"]).toMatchObject({ http: { port: 81 }, volumes: ["/v"], sidecars: { b: ["{entrypoint}", "work"] } });
});

test("a command that needs root gets it, and a cron whose command is not visible is left to do", () => {
  const { tables, todos } = imported({
    "c.yml": `services:
  a: { image: a, command: crond -f }
  b: { image: a, entrypoint: /run, volumes: [{ target: /run, content: "cat jobs | crontab -" }] }
  c: { image: a, command: sh -c 'cd /; su git -c serve', user: ann }
  app-cron: { image: a, command: supercronic /etc/crontab }
  web: { image: a, command: serve cron, ports: [80], volumes: ["v:/v"] }
  cron: { image: a, entrypoint: /cron.sh, volumes: ["v:/v"] }`,
  });
  expect(["a", "b", "c", "app-cron", "web"].map((name) => Object(tables[name]).user))
    .toEqual(["root", "root", "ann", undefined, undefined]);
  expect(todos.match(/^!.*/gm)).toEqual([expect.stringMatching(/^!c.yml:7 .*needs root.*cells\/web/)]);
});

test("an unchosen host name is listed in a command too", () => {
  const text = `# slogan: a\nservices: { a: { image: a, command: serve $SERVICE_URL_A } }`;
  expect(imported({ "c.yml": text }).todos).toContain("instead of *.host.invalid in command");
});

test.each([
  ["cells/a/a.conf", "image: a, volumes: [{ target: /a.conf, content: auth_pass hidden }]"],
  ["cells/a/Dockerfile", 'build: { dockerfile_inline: "FROM a\\nENV PASSWORD=hidden" }'],
])("%s is packed only after its password is written back", async (path, keys) => {
  await using _home = new TestHome();
  const { proposal, todos } = imported({ "c.yml": `services: { a: { ${keys}, ports: [80] } }`, ".gitignore": path });
  const project = new ProjectFolder(folder);
  writeFiles(project, planFiles(project, proposal));
  const pinned = { digest: `sha256:${"a".repeat(64)}`, platforms: ["linux-x64"] };
  const source = path.endsWith("Dockerfile") && { path: join(folder, path) };
  const findImage = () => Promise.resolve({ pinned, defaults: { volumes: [], ports: [] }, ...source });
  const pack = () => buildPackage(join(folder, "cells/a"), { findImage });
  const placeholder = "CELL_NEEDS_PASSWORD_HERE";
  expect(todos).toContain(`!${path} replace ${placeholder} with`);
  await expect(pack()).rejects.toThrow(`${path}: replace ${placeholder} with`);
  writeFileSync(join(folder, path), project.text(path)!.replace(placeholder, "hidden"));
  await pack();
});

test("different passwords in a file get different placeholders", () => {
  const content = "auth_pass hidden\\nauth_pass concealed\\nauth_pass hidden";
  const text = `services: { a: { image: a, volumes: [{ target: /a.conf, content: "${content}" }] } }`;
  expect(imported({ "c.yml": text }).proposal.otherFiles![0]!.text.match(/CELL_\w+/g))
    .toEqual(["CELL_NEEDS_PASSWORD_HERE", "CELL_NEEDS_PASSWORD_2_HERE", "CELL_NEEDS_PASSWORD_HERE"]);
});

test("a password that the user writes into a file is not generated", () => {
  const { tables, todos } = imported({
    "c.yml": `services:
  db: { image: postgres, environment: [POSTGRES_PASSWORD=hidden] }
  a: { image: a, volumes: [{ target: /a.conf, content: auth_pass hidden }] }`,
  });
  expect(tables["."]).not.toHaveProperty("generated_secrets");
  expect(todos).toContain("take the secrets along: POSTGRES_PASSWORD from c.yml");
});

test("a sidecar gets no second copy of an inline file", () => {
  const common = "image: a, volumes: ['data:/data'], configs: [conf]";
  const { proposal, todos } = imported({
    "c.yml": `services: { a: { ${common}, ports: [80] }, b: { ${common}, command: work } }\n` +
      "configs: { conf: { content: auth_pass hidden } }",
  });
  expect(todos).toContain("b runs as a sidecar of a");
  expect(proposal.otherFiles).toMatchObject([{ path: "cells/a/conf" }]);
});

test.each([
  ["content", "volumes: ['data:/data', { target: /conf, content: WORD }]"],
  ["target", "volumes: ['data:/data'], configs: [{ source: conf, target: /WORD }]"],
])("a worker whose file has another %s stays a service", (_, keys) => {
  const mounting = (word: string): string => `image: a, ${keys.replace("WORD", word)}`;
  const text = `services: { a: { ${mounting("one")}, ports: [80] }, b: { ${mounting("two")}, command: work } }`;
  expect(imported({ "c.yml": `${text}\nconfigs: { conf: { content: x } }` }).tables).toHaveProperty("b.mounts");
});

test.each([
  ["image: postgres, environment: [PGDATA=/pg/]", ["/pg"]],
  ['image: postgres, environment: [PGDATA=/pg], volumes: ["d:/dumps"]', ["/dumps", "/pg"]],
  ['image: postgres, environment: [PGDATA=/pg/17], volumes: ["d:/pg"]', ["/pg"]],
  ['build: ., volumes: [".:/app", /app/uploads, /app/db, /app/.cache]', ["/app/uploads", "/app/db"]],
])("the data of { %s } is in the volumes %j", (service, volumes) => {
  const { tables } = imported({ "c.yml": `services: { one: { ${service} } }`, Dockerfile: "FROM node\nCOPY . /app" });
  expect(tables).toMatchObject({ one: { volumes, data: {} } });
});

test.each([
  ['a: { image: postgres, environment: [PGDATA=/pg], tmpfs: "/pg:size=1g" }', /a names no volume/],
  ['a: { image: a, volumes: ["./site:/srv/www:ro", "./b:/srv:ro"], tmpfs: [/srv/www/own] }', /!.*can read site\/own/],
  ['a: { image: a, volumes: ["./up:/up"] }, b: { image: mariadb, volumes: ["./up/b:/dumps"] }', /!.*a and b share/],
  [
    'a: { image: a, volumes: ["./d/e:/d"] }, b: { image: b, volumes: ["./d:/d"] }, c: { image: c, volumes: ["./d/e/f:/d"] }',
    /!.*a, b,? and c share/,
  ],
  ["a: { image: mariadb }", /a names no volume, so no other node/],
  ['a: { image: a, volumes: ["./site:/srv:ro", { type: tmpfs, target: /srv/own }] }', /!.*can read site\/own/],
  ['a: { image: a, volumes: ["./empty:/examples:ro"] }', /empty is empty, and becomes a writable volume/],
  ['a: { image: a, volumes: ["./data:/d"] }, b: { image: b, volumes: ["./data/up:/up"] }', /!.*a and b share .\/data,/],
  [
    'a: { image: a, volumes: ["/srv/zz/:/d"] }, b: { image: b, volumes: ["/srv/zz:/d"] }',
    /!.*a and b share \/srv\/zz,/,
  ],
])("files that differ from Docker's are named: %s", (services, note) => {
  expect(imported({ "c.yml": `services: { ${services} }`, "site/own/key": "" }).todos).toMatch(note);
});

test.each([
  'a: { image: a, volumes: ["./site:/srv:ro", { type: tmpfs, target: /srv/cache }] }',
  'a: { image: a, volumes: ["./data:/data", "./data/logs:/data/logs"] }',
  'a: { image: a, volumes: ["./data:/data"] }, db: { image: mariadb, volumes: ["./data/db:/var/lib/mysql"] }',
])("harmless nesting needs no work: %s", (services) => {
  mkdirSync(join(folder, "site/cache"), { recursive: true });
  expect(imported({ "c.yml": `services: { ${services} }` }).todos).not.toMatch(/^!|several paths/m);
});
