/** Stages with production's data, on two nodes. @not in CI */
import { Database } from "bun:sqlite";
import { afterAll, beforeAll, expect, test } from "bun:test";
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import type { FleetStatus, HttpSite, StageTerms } from "../../lib/service/agent_api/mod.ts";
import { type ClusterNode, TestCluster, until } from "../harness/mod.ts";

const OPEN = `import { Database } from "bun:sqlite";
const db = new Database("data.db");
db.run("PRAGMA journal_mode = WAL; CREATE TABLE IF NOT EXISTS rows (text)");
const insert = (text: string): void => void db.run("INSERT INTO rows VALUES (?)", [text]);
export const rows = (): string[] => db.query("SELECT text FROM rows").values().flat() as string[];
`;

/** It records what it finds at its start, as a program with a timer of its own would act on it. */
const ORDERS = `${OPEN}import { event, method, signal } from "cell";
import { writeFileSync } from "node:fs";
writeFileSync("at-start-" + (process.env.CELL_STAGE ?? "production"), rows().join());
const reminder = event<{ text: string }>("reminder");
const confirmed = signal<void>("confirmed");
export async function add(text: string): Promise<void> {
  insert(text);
  await reminder.later({ text }, { after: "1d" });
}
export const onReminder = method({ on: "reminder" }, ({ text }: { text: string }): void => insert("reminded " + text));
export const order = method({ shardBy: "id", workflow: true }, async (id: string) => void await confirmed.wait("3d"));
export const token = (): string => process.env.TOKEN!;
`;

/** It needs the column of the migration. */
const SCRUB = `import { Database } from "bun:sqlite";
if (process.env.CELL_STAGE === "pr-broken") throw new Error("no such table: customers");
if (process.env.CELL_STAGE === "pr-slow") await new Promise(() => setInterval(() => {}, 1000));
new Database("data.db").run("UPDATE rows SET text = 'nobody'; DELETE FROM migrated_" + process.env.CELL_STAGE!.slice(3));
`;
const MIGRATE = `import { Database } from "bun:sqlite";
new Database("data.db").run("CREATE TABLE IF NOT EXISTS migrated_" + process.env.CELL_STAGE?.slice(3) + " (id)");
`;

const FILES = {
  "shop/cell.toml": `[app]\nname = "shop"\n[stage."pr-*".web.http]\nhosts = ["{stage}.example.test"]\n` +
    '[stage.pr-open.web.http]\nallow_from = ["0.0.0.0/0"]\n',
  "shop/orders/cell.toml":
    '[cell]\nsecrets = ["TOKEN"]\nscrub = ["./scrub.ts"]\nbefore_release = ["./migrate.ts"]\n[cell.data]\ncopies = 2\n',
  "shop/orders/orders.ts": ORDERS,
  "shop/orders/scrub.ts": SCRUB,
  "shop/orders/migrate.ts": MIGRATE,
  "shop/web/cell.toml": '[cell.http]\nhosts = ["shop.example.test"]\n',
  "shop/web/index.html": "<p>the shop",
};

/** Each number goes first to `debit`, and after the answer to `credit`. */
const BANK = {
  "bank/cell.toml": '[app]\nname = "bank"\n',
  ...Object.fromEntries(["debit", "credit"].flatMap((name, index) => [
    [`bank/${name}/cell.toml`, `[cell.data]\ncopies = 1\n[cell.cluster]\nwhere = ["node=${["ann", "bob"][index]}"]\n`],
    [`bank/${name}/index.ts`, `${OPEN}export const add = (): void => insert("");`],
  ])),
  "bank/teller/cell.toml": "",
  "bank/teller/index.ts": `import { add as credit } from "cell:credit";
import { add as debit } from "cell:debit";
let running: Promise<void> | undefined, isOver = false;
export function begin(): void {
  running = (async () => { while (!isOver) await debit().then(() => credit()); })();
}
export const end = async (): Promise<void> => (isOver = true, await running);`,
};

let cluster: TestCluster;
let ann: ClusterNode;
let bob: ClusterNode;
let site: string;

const preview = (stage: string, ...more: string[]): string[] => [
  ...["deploy", "shop", "--stage", stage, "--data-from", "production"],
  ...more,
];
const rows = (...stage: string[]) => ann.call<string[]>("orders", "rows", ...stage);
const termsOf = (stage: string) => bob.ask<StageTerms[]>("stageTerms", stage);
const servicesIn = async (stage: string) =>
  (await bob.ask<FleetStatus>("fleet")).services.filter((one) => one.stage === stage);
const statusOf = async (host: string) => (await fetch(site, { headers: { host } })).status;
const foldersOf = (stage: string, nodes = cluster.nodes): string[] =>
  nodes.flatMap(({ home }) => ["data", "copies"].map((name) => join(home, name))).filter(existsSync)
    .flatMap((folder) => readdirSync(folder)).filter((name) => name.endsWith(`--${stage}`));

beforeAll(async () => {
  cluster = await TestCluster.start({ ann: {}, bob: {} });
  [ann, bob] = [cluster.node("ann"), cluster.node("bob")];
  for (const [name, text] of Object.entries({ ...FILES, ...BANK })) ann.write(name, text as string);
  await ann.ok("deploy gateway --observe=0s --no-tokens --http=0 --consul=false --dns=false".split(" "));
  site = `http://${(await ann.call<{ http: string }>("gateway", "status")).http}/`;
  await ann.ok(["secret", "set", "orders", "TOKEN", "--new"], { stdin: "live" });
  await ann.ok(["deploy", "shop"]);
  await ann.ok(["call", "orders", "add", "ada@example.test"]);
  await ann.ok(["call", "orders", "order", "17"]);
  await ann.ok(["secret", "set", "orders", "TOKEN", "--stage", "pr-*"], { stdin: "trial" });
}, 5 * MINUTE);
afterAll(() => cluster[Symbol.asyncDispose]());

test("a preview has production's rows, scrubbed before its code starts, and none of its runs and events", async () => {
  expect((await ann.ok(preview("pr-1", "--expire", "7d"))).stderr).not.toMatch(/start empty|cell restart/);
  const stage = ["--stage", "pr-1"];
  expect(await rows(...stage)).toEqual(["nobody"]);
  expect((await ann.ok(["exec", "orders", ...stage, "--", "cat", "at-start-pr-1"])).stdout).toBe("nobody");
  expect(await rows()).toEqual(["ada@example.test"]);
  expect((await ann.ok(["runs", "orders"])).stdout).toContain("waiting");
  expect((await ann.ok(["runs", "orders", ...stage])).stdout).not.toContain("waiting");
  const delayed = await ann.json<{ event: string }[]>(["events", "delayed", "--json"]);
  expect(delayed.map(({ event }) => event)).toEqual(["reminder"]);
}, 5 * MINUTE);

test("it is private, also after a deploy without data, unless its settings open it", async () => {
  expect([await statusOf("shop.example.test"), await statusOf("pr-1.example.test")]).toEqual([200, 404]);
  const before = await termsOf("pr-1");
  ann.write("shop/web/index.html", "<p>a new shop");
  await ann.ok(["deploy", "shop", "--stage", "pr-1"]);
  expect((await ann.ask<HttpSite[]>("sites")).find(({ service }) => service === "web--pr-1")?.allowFrom).toEqual([]);
  expect(await statusOf("pr-1.example.test")).toBe(404);
  expect(await termsOf("pr-1")).toEqual(before);
  await ann.ok(preview("pr-open"));
  expect(await statusOf("pr-open.example.test")).toBe(200);
  await ann.ok(["rm", "--stage", "pr-open", "--delete-data"]);
  expect(await termsOf("pr-open")).toEqual([]);
}, 5 * MINUTE);

test("the same command brings new data, and scrubs it with the new release", async () => {
  await ann.ok(["call", "orders", "add", "bea@example.test"]);
  ann.write("shop/orders/scrub.ts", SCRUB.replace("nobody", "hidden"));
  await ann.ok(preview("pr-1"));
  expect(await rows("--stage", "pr-1")).toEqual(["hidden", "hidden"]);
  expect(cluster.nodes.flatMap(({ home }) => [...new Bun.Glob("copies/*--pr-1/replaced-*/*").scanSync(home)])).toEqual(
    [],
  );
  expect((await servicesIn("pr-1")).map(({ up }) => up)).toEqual([1, 1]);
}, 5 * MINUTE);

test("a secret for a pattern reaches new and running stages, and no other", async () => {
  const token = (...stage: string[]) => ann.call<string>("orders", "token", ...stage);
  expect(await token("--stage", "pr-1")).toBe("trial");
  await ann.ok(["secret", "set", "orders", "TOKEN", "--stage", "pr-*"], { stdin: "renewed" });
  expect([await token(), await token("--stage", "pr-1")]).toEqual(["live", "renewed"]);
  expect((await ann.ok(["secret", "ls", "--stage", "pr-*"])).stdout).toMatch(/^SERVICE.*\norders--pr-\* +TOKEN .*\n$/);
  expect((await ann.cell(["deploy", "shop", "--stage", "qa"])).stderr).toContain("1 secret is missing");
  await ann.ok(["secret", "set", "orders", "TOKEN", "--stage", "q*"], { stdin: "other" });
  await ann.ok(["secret", "rm", "orders", "TOKEN", "--stage", "q*"]);
  expect((await ann.cell(["deploy", "shop", "--stage", "qa"])).stderr).toContain("1 secret is missing");
}, 5 * MINUTE);

test("a stage with its own data is not replaced unasked, nor while its site is open", async () => {
  await ann.ok(["deploy", "shop", "--stage", "pr-3"]);
  expect((await ann.cell(preview("pr-3", "--yes"))).stderr).toContain("web--pr-3 is open to all visitors");
  await ann.ok(["rm", "web", "--stage", "pr-3"]);
  const alone = ["deploy", "shop/orders", "--stage", "pr-3", "--data-from", "production", "--json"];
  expect((await ann.cell(alone)).stderr).toContain("orders--pr-3 loses its own data");
  expect(await rows("--stage", "pr-3")).toEqual([]);
  expect(await ann.json<object>([...alone, "--yes"])).toMatchObject({ service: "orders--pr-3", up: 1 });
  expect(await rows("--stage", "pr-3")).toEqual(["hidden", "hidden"]);
  await ann.ok(["rm", "--stage", "pr-3", "--delete-data"]);
}, 5 * MINUTE);

test("a push into a stage leaves production's runs out too", async () => {
  await ann.ok(["data", "pull", "orders", "pulled"]);
  using runs = new Database(join(ann.folder, "pulled/.cell-runs"));
  expect(runs.query("SELECT 1 FROM runs").all()).toHaveLength(1);
  await ann.ok(["data", "push", "orders", "pulled", "--stage", "pr-1", "--yes"]);
  expect((await ann.ok(["runs", "orders", "--stage", "pr-1"])).stdout).not.toContain("waiting");
}, 5 * MINUTE);

test("a failed scrub removes the stage with its data", async () => {
  const { exit, stderr } = await ann.cell(preview("pr-broken"));
  expect(stderr).toContain("no such table: customers");
  expect(stderr).toContain("the stage pr-broken is removed");
  expect(exit).not.toBe(0);
  expect([await servicesIn("pr-broken"), foldersOf("pr-broken"), await termsOf("pr-broken")]).toEqual([[], [], []]);
}, 5 * MINUTE);

test("a stage whose deploy dies in the scrub stays stopped, expires, and refuses a deploy without data", async () => {
  const deploy = ann.start(preview("pr-slow"));
  await deploy.until(() => deploy.stderr.includes("scrub runs"), "the scrub", 3 * MINUTE);
  deploy.signal("SIGKILL");
  await deploy.exited();
  expect((await ann.cell(["deploy", "shop", "--stage", "pr-slow"])).stderr).toContain("never scrubbed");
  expect((await servicesIn("pr-slow")).map(({ isStopped, up }) => [isStopped, up])).toEqual([[true, 0], [true, 0]]);
  expect(await termsOf("pr-slow")).toMatchObject([{ data: "unfinished", expiresAt: expect.any(Date) }]);
  await ann.ok(["rm", "--stage", "pr-slow", "--delete-data"]);
}, 5 * MINUTE);

test.each([
  [["deploy", "shop", "--data-from", "production"], "--data-from is for a stage"],
  [["deploy", "shop", "--expire", "1d"], "--expire is for a stage"],
  [["deploy", "shop", "--stage", "pr-2", "--at", "5m"], "--at is for --data-from"],
  [["deploy", "shop", "--stage", "pr-2", "--data-from", "pr-1"], "production"],
  [["deploy", "shop", "--stage", "pr-*"], "a stage's name"],
  [["secret", "import", "shop", "--stage", "pr-*"], "not for a pattern"],
  [preview("pr-2", "--at", "5m"), "reading the data of orders"],
  [["deploy", "shop/web", "--stage", "pr-2", "--data-from", "production"], "none of its services has data"],
  [["deploy", "shop/orders", "--stage", "pr-1", "--data-from", "production"], "this deploy lacks web--pr-1"],
])("%j changes nothing", async (args, message) => {
  const { exit, stderr } = await ann.cell(args);
  expect(stderr).toContain(message);
  expect(exit).not.toBe(0);
  expect([await servicesIn("pr-2"), await termsOf("pr-2")]).toEqual([[], []]);
}, MINUTE);

test("two services on two nodes are copied as of one moment, and no call of production fails", async () => {
  await ann.ok(["deploy", "bank"]);
  await ann.ok(["call", "teller", "begin"]);
  for (let round = 0; round < 2; round++) {
    await ann.ok(["deploy", "bank", "--stage", "audit", "--data-from", "production"]);
    const count = async (service: string) => (await ann.call<string[]>(service, "rows", "--stage", "audit")).length;
    const [debits, credits] = [await count("debit"), await count("credit")];
    expect(credits).toBeGreaterThan(0);
    expect([0, 1]).toContain(debits - credits);
  }
  await ann.ok(["call", "teller", "end"]);
  await ann.ok(["rm", "--stage", "audit", "--delete-data"]);
}, 5 * MINUTE);

test("a stage expires after all nodes have lost power, and a node that was off loses its files later", async () => {
  await ann.ok(["deploy", "shop", "--stage", "pr-1", "--expire", "15s"]);
  expect(foldersOf("pr-1", [bob])).not.toEqual([]);
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  await ann.up();
  await until(async () => await ann.ask("kept", "web--pr-1") === null, "the removal", 3 * MINUTE);
  expect(await ann.ask<StageTerms[]>("stageTerms", "pr-1")).toHaveLength(1);
  await bob.up();
  await until(async () => (await termsOf("pr-1")).length === 0, "the stage's end", 4 * MINUTE);
  expect([await servicesIn("pr-1"), foldersOf("pr-1")]).toEqual([[], []]);
  expect(await rows()).toEqual(["ada@example.test", "bea@example.test"]);
}, 8 * MINUTE);
