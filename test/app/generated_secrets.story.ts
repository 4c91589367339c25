/** Generated secrets and templates, from the first deploy to a restore on a new cluster. The tests build on each other. */
import { afterAll, beforeAll, expect, test as anyTest } from "bun:test";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { ClusterNode, until } from "../harness/mod.ts";
import { DEPLOY, releasesOf } from "./app_fixture.ts";

const test = anyTest.skipIf(process.platform !== "linux");
const ann = new ClusterNode("ann");
const bob = new ClusterNode("bob");
const BACKUP = join(ann.folder, "backup");
const SET_KEY = ["secret", "set", "db", "CELL_BACKUP_KEY", "--new"];
const KEY = { stdin: "the key of this story" };
const DB = `import { existsSync, writeFileSync } from "node:fs";
if (!existsSync("password")) writeFileSync("password", process.env.PASSWORD!);
Bun.serve({ hostname: "127.0.0.1", port: process.env.PORT, fetch: () => new Response("") });
`;
const WEB = `[cell]
source = "../code"
command = ["sh", "web.sh"]
before_release = ["sh", "-c", 'test "$URL" = "\${URL%@*}@$DB_HOST:$DB_PORT"']
uses = ["db"]
secrets = ["SESSION"]
env = { URL = { template = "pg://app:\${PASSWORD}@\${DB_HOST}:\${DB_PORT}" } }
`;
let password: string, session: string;

beforeAll(async () => {
  mkdirSync(BACKUP);
  for (const node of [ann, bob]) {
    node.write("shop/cell.toml", '[app]\nname = "shop"\ngenerated_secrets = ["PASSWORD", "SESSION"]\n');
    node.write("shop/db/cell.toml", `[cell]\nsecrets = ["PASSWORD"]\n[cell.tcp]\n[cell.data]\nbackup = "${BACKUP}"\n`);
    node.write("shop/db/index.ts", DB);
    node.write("shop/web/cell.toml", WEB);
    node.write("shop/code/web.sh", 'echo "started with $URL"; echo "$URL" | tr a-f A-F; exec sleep 999');
  }
  await ann.up();
});
afterAll(() => Promise.all([ann, bob].map((node) => node[Symbol.asyncDispose]())));

async function echo(node: ClusterNode, service: string, text: string): Promise<string> {
  return (await node.ok(["exec", service, "--", "sh", "-c", `echo "${text}"`])).stdout.trim();
}

function untilLogged(service: string, text: string): Promise<unknown> {
  return until(async () => (await ann.ok(["logs", service])).stdout.includes(text), () => `${text} from ${service}`);
}

test("two deploys at once make one value, only for the services that list it, and show none", async () => {
  await ann.ok(SET_KEY, KEY);
  expect((await ann.ok([...DEPLOY, "--dry-run"])).stderr).toContain("PASSWORD would be generated for db and web");
  expect(await ann.ask<unknown[]>("secrets", "web")).toEqual([]);
  const output = JSON.stringify(await Promise.all([ann.ok(DEPLOY), ann.ok(DEPLOY)]));
  expect(output.match(/PASSWORD is generated/g)).toHaveLength(1);
  password = await echo(ann, "db", "$PASSWORD$SESSION");
  session = await echo(ann, "web", "$SESSION");
  expect(`${password} ${session}`).toMatch(/^[0-9a-f]{64} [0-9a-f]{64}$/);
  expect(output).not.toMatch(new RegExp(`${password}|${session}|pg://`));
  await untilLogged("web", "started with pg://app:***@127.0.0.1:");
  await untilLogged("web", `:${password.toUpperCase()}@127.0.0.1:`);
  expect(await releasesOf(ann)).toMatchObject({ db: 1, web: 1 });
});

test("a running service that begins to list a secret gets the same value", async () => {
  ann.write("shop/mail/index.ts", "const { LOGIN } = process.env;\nexport const login = (): string => LOGIN!;\n");
  ann.write("shop/mail/cell.toml", "");
  await ann.ok(DEPLOY);
  ann.write("shop/mail/cell.toml", '[cell.env]\nLOGIN = { template = "smtp://app:${PASSWORD}@mail" }\n');
  await ann.ok(DEPLOY);
  expect(await ann.call<string>("mail", "login")).toBe(`smtp://app:${password}@mail`);
});

test("a template follows a changed secret, which no deploy replaces", async () => {
  await ann.ok(["secret", "set", "mail", "--env-file", "-"], { stdin: "PASSWORD=p@ss/1\nUNUSED=\n" });
  expect((await ann.ok(DEPLOY)).stderr).toContain("have different values");
  expect(await ann.call<string>("mail", "login")).toBe("smtp://app:p%40ss%2F1@mail");
  expect(await echo(ann, "mail", "$LOGIN ${UNUSED-unset}")).toBe("smtp://app:p%40ss%2F1@mail");
});

test("a service cannot read its backup, and a removal keeps the last copy of a secret", async () => {
  expect(await echo(ann, "db", "${CELL_BACKUP_KEY-unset}")).toBe("unset");
  await ann.ok(["secret", "set", "mail", "PASSWORD"], { stdin: password });
  await ann.ok(["rm", "web", "--yes"]);
  await ann.ok(DEPLOY);
  expect(await echo(ann, "web", "$SESSION")).toBe(session);
  expect(await ann.call<string[]>("nucleus", "secretsLostWith", "mail", "[]")).toEqual([]);
  expect(await ann.call<string[]>("nucleus", "secretsLostWith", "mail", '["db", "web"]')).toEqual(["PASSWORD"]);
});

test("a stage has its own value, which stays as long as its files", async () => {
  const deploy = ["deploy", "shop/db", "--stage", "qa", "--observe", "0"];
  await ann.ok(deploy);
  const own = await echo(ann, "db--qa", "$(cat password)");
  expect(own).not.toBe(password);
  await ann.ok(["rm", "--stage", "qa"]);
  await ann.ok(deploy);
  expect(await echo(ann, "db--qa", "$PASSWORD")).toBe(own);
  await ann.ok(["rm", "--stage", "qa", "--delete-data"]);
  expect(await ann.ask<string[]>("retainedSecrets", "shop/qa")).toEqual([]);
});

test("the backup and its key bring all values back on a new cluster", async () => {
  await ann.kill();
  await bob.up();
  await bob.ok(SET_KEY, { stdin: "another key than the right one" });
  expect((await bob.cell(DEPLOY)).stderr).toMatch(/PASSWORD is not generated: .* made with another key/);
  await bob.ok(SET_KEY, KEY);
  await bob.ok(["deploy", "shop/db", "--instances", "0"]);
  await bob.ok(["data", "restore", "db", "--yes"]);
  await bob.ok(DEPLOY);
  expect(await echo(bob, "db", "$PASSWORD $(cat password)")).toBe(`${password} ${password}`);
  expect(await echo(bob, "web", "$PASSWORD $SESSION")).toBe(`${password} ${session}`);
});
