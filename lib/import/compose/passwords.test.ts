import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { eachInFolder } from "../../base/testing/mod.ts";
import { ProjectFolder } from "../proposal/project_folder.ts";
import { COMPOSE } from "./mod.ts";
import { Passwords } from "./passwords.ts";

let folder: string;
eachInFolder((path) => folder = path);

/** The proposal for the service `a` of an included file and for `others`, as JSON. */
function imported(service: object, env = "", others: object = {}): string {
  writeFileSync(join(folder, "c.yml"), "include: [{ path: a.yml, env_file: a.env }]");
  const services = { a: { image: "a", ports: [80], ...service }, ...others };
  writeFileSync(join(folder, "a.yml"), JSON.stringify({ services }));
  writeFileSync(join(folder, "a.env"), env);
  return JSON.stringify(COMPOSE.propose(new ProjectFolder(folder), "c.yml"));
}

test.each<[object, string]>([
  [{ env_file: "a.env" }, "DOOR=hidden\nGATE=a hidden phrase\nLOCK=48151623"],
  [{ command: "open -x$DOOR" }, "DOOR=hidden"],
  [{ command: "open hidden" }, "UNUSED_PASSWORD=hidden"],
  [{ command: "open --db.pw hiddena --signing-key=hiddenb --auth ann:hiddenc X7hidden9q" }, ""],
  [{ environment: ["A=jdbc:oracle:thin:ann/hiddena@db", "B=ann:hiddenb@db:1/a", "C=http://a/?key=hiddenc"] }, ""],
  [{ healthcheck: { test: "curl localhost/up/$DOOR" } }, "DOOR=hidden"],
  [{ healthcheck: { test: "curl localhost/up?pw=hidden" } }, ""],
  [{ healthcheck: { test: "redis-cli -a hidden ping" }, environment: ["DOOR=hidden"] }, ""],
  [{ build: { args: ["A=hidden"] }, environment: ["PASSWORD=hidden"] }, ""],
  [{ build: { dockerfile_inline: "FROM a\nENV DB_PW hidden" } }, ""],
  [{ volumes: [{ target: "/a", content: "password: hidden" }] }, ""],
])("no password is written or printed: %j", (service, env) => {
  expect(imported(service, env)).not.toMatch(/hidden|48151623|\\u0000/);
});

test.each([
  "db:\n  bindPw: a hidden phrase",
  'secret_key = "a hidden"',
  '{"dbPass":"hidden"}',
  "<password>hidden</password>",
  "<entry key='db.password'>hidden</entry>",
  "define('DB_PASSWORD', 'hidden');",
  "auth_pass hidden",
  "Server=db;Pwd=a&hidden;User Id=ann",
  "ann:$2a$11$hiddenhiddenhiddenhidden",
  "-----BEGIN PRIVATE KEY-----\nhidden\n-----END PRIVATE KEY-----",
  "rabbitmqctl add_user ann hidden",
  "# password: hidden",
])("a file loses its password: %j", (text) => {
  expect(new Passwords().hideInFile("PASSWORD", text, "a")).not.toContain("hidden");
});

test.each([
  'SECRET_KEY = os.getenv("SECRET_KEY")',
  "password: ${PASSWORD}\nmax_tokens: 100\npasswordFile: a.txt",
  "fastcgi_pass php:9000;",
  "<entry key='db.driver'>DateTime64</entry>",
  "sort_key: name\nkey: user_id\nserve --tls-key key.pem",
  "openssl req -newkey rsa:2048\ncost_per_token: 0.001",
  "redis://token:6379",
])("a file keeps a setting: %j", (text) => expect(new Passwords().hideInFile("PASSWORD", text, "a")).toBe(text));

test("the usual settings of an env file need no secret", () => {
  const env = "TZ=Europe/Berlin\nLOG_LEVEL=warning\nAPP_NAME=My Shop\nAPI=https://example.com\nBACKUPS=0 3 * * *";
  expect(imported({ env_file: "a.env" }, env)).not.toContain("cell secret");
});

test("the import names the variables whose words it cannot tell from a password", () => {
  const environment = ["DOOR=sesame", "LOCK=48151623", "TZ=UTC", "WORKERS=4", "CACHE=true", "PEER=a", "PW=hidden"];
  expect(imported({ environment })).toContain('Check that none is secret: DOOR, LOCK"');
});

test.each<[object, string]>([
  [{ env_file: "a.env" }, "DOOR=tiger"],
  [{ env_file: "a.env", build: { args: ["DOOR=$DOOR"] } }, "DOOR=tiger"],
  [{ environment: ["DOOR=$WORD"] }, "WORD=tiger"],
  [{ environment: ["DOOR=tiger", "SMTP_PASSWORD=tiger"] }, ""],
  [{ image: "postgres", env_file: "a.env" }, "POSTGRES_DOOR=tiger\nPOSTGRES_PASSWORD=tiger"],
])("a short word that may be a password becomes a secret that keeps its value: %j", (service, env) => {
  const proposal = imported(service, env);
  expect(proposal).toMatch(/take the secrets along: [^"]*DOOR/);
  expect(proposal).not.toMatch(/tiger|none is secret/);
});

test("the short words of an env file that have another meaning need no secret", () => {
  const env = "WORKERS=4\nTIER=production\nBROKER=mq\nDB_USER=ann\nOWNER=ann";
  expect(imported({ env_file: "a.env", container_name: "mq" }, env)).not.toContain("cell secret");
});

test("a server keeps a short password that another variable may repeat", () => {
  const proposal = imported({ image: "postgres", environment: ["POSTGRES_PASSWORD=tiger", "DOOR=tiger"] });
  expect(proposal).toContain("take the secrets along: POSTGRES_PASSWORD and DOOR");
});

test.each<object>([
  { command: "run --door=${DOOR}" },
  { command: "run -d$DOOR" },
  { environment: ["API=http://b/$DOOR"] },
  { build: { args: ["API=http://b/$DOOR"] } },
  { env_file: "a.env", healthcheck: { test: "curl localhost/up/$DOOR" } },
])("a short private value is hidden where the file inserts it: %j", (service) => {
  expect(imported(service, "DOOR=tiger")).not.toContain("tiger");
});

test.each<[object, string, string | undefined]>([
  [{ environment: ["DB_PASSWORD=1234", "DOOR=1234"] }, "", "DOOR"],
  [{ environment: ["DB_PASSWORD=tiger", "DOOR=tiger"], command: "login tiger" }, "", "command"],
  [{ command: "feed tigers" }, "DOOR=tiger", undefined],
  [{ environment: ["A_PW=x", "B_PW=y", "C_PW=z"] }, "WORKERS=2", undefined],
  [{ environment: ["DB_PASSWORD=ann", "DB_USER=ann"] }, "", undefined],
])("a short value that stays plain is listed where it is a word: %j", (service, env, listed) => {
  expect(/none is secret: ([^"]*)/.exec(imported(service, env))?.[1]).toBe(listed);
});

test("an inline file that repeats a short password is listed", () => {
  const service = { environment: ["PASSWORD=tiger"], volumes: [{ target: "/a", content: "login tiger" }] };
  expect(imported(service)).toContain("this file may have a password");
});

test.each([
  ["DEFAULT_GROUP", "admin"],
  ["DEFAULT_GROUP", "staff"],
  ["DB_LOGIN", "root"],
  ["AUTH_STRATEGY", "password"],
  ["DB_VENDOR", "mysql"],
  ["DB_VENDOR", "mariadb"],
])("a weak password is replaced although it equals the setting %s=%s", (name, value) => {
  const proposal = imported({ environment: { ADMIN_PASSWORD: value, [name]: value } });
  expect(proposal).toContain("generates ADMIN_PASSWORD");
  expect(proposal).toContain(`"key":"${name}","value":"${value}"`);
});

test.each([
  "COMPRESSION=gzip",
  "SAMESITE=lax",
  "MAIL_SECURITY=tls",
  "MAIL_SECURITY=STARTTLS",
  "TERM=xterm",
  "VERBOSITY=info",
  "OUTPUT=json",
])("a usual name or word of an env file needs no secret: %s", (env) => {
  expect(imported({ env_file: "a.env" }, env)).not.toContain("cell secret");
});

test.each<object>([
  { container_name: "pgmain" },
  { networks: { default: { aliases: ["pgmain"] } } },
])("an env file may name another service by its alias: %j", (alias) => {
  const proposal = imported({ env_file: "a.env" }, "UPSTREAM=pgmain", { b: { image: "b", ports: [81], ...alias } });
  expect(proposal).toContain('"key":"UPSTREAM","value":"pgmain"');
  expect(proposal).toContain('"key":"aliases","value":["pgmain"]');
});
