import { expect, test } from "bun:test";
import { mkdirSync, realpathSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { eachInFolder } from "../base/testing/mod.ts";
import { type Import, proposeImport } from "./mod.ts";
import { readProjectSecrets } from "./project_secrets.ts";
import { ProjectFolder } from "./proposal/mod.ts";

let folder: string;
eachInFolder((path) => folder = join(realpathSync(path), "shop"));

function write(files: Record<string, string | Uint8Array>): void {
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), content);
  }
}

function imported(services: object, files: Record<string, string | Uint8Array> = {}, rest: object = {}): Import {
  write({ "compose.yaml": JSON.stringify({ services, ...rest }), ...files });
  return proposeImport(new ProjectFolder(folder));
}

/** The list of secrets of a service, or the generated ones for ".". */
function secretsOf({ files }: Import, service: string): unknown {
  const { settings } = files.find((file) => file.folder.replace("cells/", "") === service)!;
  return settings.find(({ key }) => key === "secrets" || key === "generated_secrets")?.value ?? [];
}

function withShell(variables: Record<string, string>): Disposable {
  Object.assign(process.env, variables);
  return { [Symbol.dispose]: () => Object.keys(variables).forEach((name) => delete process.env[name]) };
}

const WEB = { image: "web", ports: [80] };
const DB = { image: "postgres", environment: { POSTGRES_PASSWORD: "Hx7plQ29zz" } };

test("each secret has the value that Compose gave it, and one command stands for all", () => {
  using _shell = withShell({ SHELL_TOKEN: "of shell" });
  const environment = ["A_KEY=$DOT_KEY", "B_KEY=of text", "SHELL_TOKEN", "URL=amqp://ann:a%40b@mq.example.com"];
  const proposal = imported({ web: { ...WEB, environment, env_file: "web.env", secrets: ["line", "pem"] } }, {
    ".env": "DOT_KEY='of $dot'\r\n",
    "web.env": Buffer.from("\ufeffA=1\r\nFILE_KEY=öf file\r\n", "utf16le"),
    "line.txt": " of line\r\n",
    "a.pem": "one\r\ntwo\r\n",
  }, { secrets: { line: { file: "line.txt" }, pem: { file: "a.pem" } } });
  const { secretOf, outsideFiles } = readProjectSecrets(folder);
  expect(Object.fromEntries((secretsOf(proposal, "web") as string[]).map((name) => [name, secretOf("web", name)])))
    .toEqual({
      DOT_KEY: { value: "of $dot", from: ".env:1", isPrivate: true },
      B_KEY: { value: "of text", from: "compose.yaml:1", isPrivate: false },
      SHELL_TOKEN: { value: "of shell", from: "the shell", isPrivate: true },
      URL_PASSWORD: { value: "a@b", from: "compose.yaml:1", isPrivate: false },
      FILE_KEY: { value: "öf file", from: "web.env:2", isPrivate: true },
      LINE: { value: " of line", from: "line.txt", isPrivate: true },
      PEM: { value: "one\r\ntwo\r\n", from: "a.pem", isPrivate: true },
    });
  expect(outsideFiles).toEqual([]);
  expect(proposal.todos.flatMap(({ lines = [] }) => lines.filter((line) => line.includes("cell secret"))))
    .toEqual([expect.stringMatching(/^cell secret import .*shop"?$/)]);
});

test("the printed command reads the files that the import has read", () => {
  using _shell = withShell({ COMPOSE_FILE: "compose.yaml" });
  expect(JSON.stringify(imported({ web: { ...WEB, environment: ["A_KEY=abc"] } }).todos))
    .toContain("COMPOSE_FILE=compose.yaml cell secret import");
});

test("a variable without a value, a missing file and a binary one have no value", () => {
  const services = { web: { ...WEB, environment: ["A_KEY=${A_KEY:?}"], secrets: ["gone", "der"] } };
  const secrets = { gone: { file: "gone" }, der: { file: "der" } };
  const { todos } = imported(services, { der: new Uint8Array([0x30, 0x82, 0xff, 0]) }, { secrets });
  for (const name of ["A_KEY", "GONE", "DER"]) {
    expect(readProjectSecrets(folder).secretOf("web", name)).toBeUndefined();
    expect(JSON.stringify(todos)).toContain(`cell secret set web ${name} --new`);
  }
});

test("each file outside of the project is named, also behind a link", () => {
  write({ ".env": "", "../key": "a", "../linked": "b", "../other.env": "A_KEY=c" });
  symlinkSync("../linked", join(folder, "inner"));
  const secrets = { a: { file: "../key" }, b: { file: "inner" } };
  imported({ web: { ...WEB, env_file: "../other.env", secrets: ["a", "b"] } }, {}, { secrets });
  expect(readProjectSecrets(folder).outsideFiles.toSorted())
    .toEqual(["key", "linked", "other.env"].map((name) => join(folder, "..", name)));
});

test.each([
  ["SITE_URL=fill-this-in", "SECRET_KEY=fill-this-in"],
  ["STRIPE_KEY=changeme", "MAPS_KEY=changeme"],
  ["ADMIN_PASSWORD=changeme", "SECRET_KEY=changeme"],
  ["BANNER=see fill-this-in", "SECRET_KEY=fill-this-in"],
])("%s and %s are two secrets", (...environment) => {
  expect(secretsOf(imported({ web: { ...WEB, environment } }), "web")).toHaveLength(2);
});

test.each<object>([
  { environment: { MAILER_DB_HOST: "db", MAILER_DB_PASSWORD: "Hx7plQ29zz" } },
  { environment: { MAIL_STORE_HOST: "db:5432", MAIL_STORE_PASS: "Hx7plQ29zz" } },
  { environment: { PGPASSWORD: "Hx7plQ29zz" } },
  { environment: { OAUTH_STORE: "postgres://app:Hx7plQ29zz@db/app" } },
  { environment: { DSN: "host=db password=Hx7plQ29zz" } },
  { command: "serve --store postgres://app:Hx7plQ29zz@db/app" },
])("a login at the database has the database's secret: %j", (keys) => {
  const proposal = imported({ web: { ...WEB, ...keys }, db: DB });
  for (const service of [".", "web", "db"]) expect(secretsOf(proposal, service)).toEqual(["POSTGRES_PASSWORD"]);
});

test.each<object>([
  { STORE_LOGIN_PW: "Hx7plQ29zz" },
  { OLD_DB_HOST: "db.example.com", OLD_DB_PASSWORD: "Hx7plQ29zz" },
  { POSTGRES_URL: "postgres://app:Hx7plQ29zz@db.example.com/app" },
])("an equal password that may be for something else is its own secret, and both keep their value: %j", (own) => {
  const proposal = imported({ web: { ...WEB, environment: { DB_PASSWORD: "Hx7plQ29zz", ...own } }, db: DB });
  expect(secretsOf(proposal, "web")).toHaveLength(2);
  expect(secretsOf(proposal, ".")).toEqual([]);
});

test("a thousand equal passwords stay apart", () => {
  const environment = Array.from({ length: 1000 }, (_, index) => `DB_${index}_PASSWORD=Hx7plQ29zz`);
  expect(secretsOf(imported({ web: { ...WEB, environment }, db: DB }), "web")).toHaveLength(1000);
});

test("two services keep a key that they may share under two names", () => {
  const a = { ...WEB, environment: ["SECRET_KEY=changeme"] };
  expect(secretsOf(imported({ a, b: { ...WEB, environment: ["JWT_SECRET=changeme"] } }), ".")).toEqual([]);
});

test.each(["$$Tr0ngPass", "$$TR0NG", "$$1tr0ng", "{tr0ng"])(
  "a URL loses a password that looks like code: %s",
  (text) => {
    const environment = [`A=postgres://app:${text}@a.example.com/app`, `B=Server=b;User Id=ann;Password=${text}`];
    expect(JSON.stringify(imported({ web: { ...WEB, environment } }))).not.toMatch(/tr0ng/i);
  },
);

test.each([
  "APP_TRUSTED_PROXIES=10.0.0.0/8,172.16.0.0/12, ::1",
  "DEFAULT_PLAN=unlimited",
  "WELCOME_TEXT=Welcome to the shop",
  "ALLOWED=https://a.example.com,https://b.example.com/api/v1",
  "JAVA_OPTS=-Xmx512m -Duser.language=de",
  "CACHE=redis://cache:6379/0",
  "CLEANUP=@daily",
  "ASSETS=/var/www/Assets",
  "CLOCK=America/New_York",
])("a plain setting of .env is no secret: %s", (line) => {
  expect(secretsOf(imported({ web: { ...WEB, env_file: ".env" } }, { ".env": line }), "web")).toEqual([]);
});

test.each([
  "ALERT_URL=https://ntfy.example.com/hidden",
  "CLIENT_ID=8f3hidden2k9",
  "ADMIN_USERS=ann:hidden",
  "DB_USER=x7hidden9q2",
  "EXTRA_ARGS=--unlock x7hidden9q2",
  "DOOR=#hidden",
  "A_KEY=abc\nDOOR=hidden-${A_KEY}",
  "STORE=postgres://app:abc@db/app?unlock=x7hidden9q2",
])("a value of .env that is not plainly harmless comes along as a secret: %s", (text) => {
  expect(JSON.stringify(imported({ web: { ...WEB, env_file: ".env" } }, { ".env": text }))).not.toContain("hidden");
  const [, name, value] = /(\w+)=(.*)$/.exec(text)!;
  expect(readProjectSecrets(folder).secretOf("web", name!)?.value).toBe(value!.replace("${A_KEY}", "abc"));
});

test("a value that git has already is no secret, unless it is a password", () => {
  write({ "sub/a.env": "FLAVOR=vanilla\nA_KEY=abc", "a.env": "DOOR=sesame", ".gitignore": "/a.env" });
  for (const words of [["init", "-q"], ["add", "."]]) Bun.spawnSync(["git", ...words], { cwd: folder });
  expect(secretsOf(imported({ web: { ...WEB, env_file: ["sub/a.env", "a.env"] } }), "web")).toEqual(["A_KEY", "DOOR"]);
});

test("a service gets no password of another service, whatever its name", () => {
  imported({ web: { ...WEB, environment: ["API_URL=https://ann:Hx7plQ29zz@a.example"] }, other: { image: "other" } });
  const { secretOf } = readProjectSecrets(folder);
  expect([secretOf("web", "API_PASSWORD")?.value, secretOf("other", "API_PASSWORD")]).toEqual([
    "Hx7plQ29zz",
    undefined,
  ]);
});
