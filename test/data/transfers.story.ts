/** Pull, push, restore and rollback, typed on a node that does not own the data. Each test goes on where the one before has ended. */
import { Database } from "bun:sqlite";
import { afterAll, beforeAll, expect, test } from "bun:test";
import { randomBytes } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { PtyCommand } from "../../cmd/testing/pty_command.ts";
import { MIB } from "../../lib/base/mod.ts";
import { untilNodeSpecsKnown } from "../cluster/fleet/hello_fixture.ts";
import { type ClusterNode, TestCluster, until } from "../harness/mod.ts";
import { SQL_SERVICE } from "./fixtures/sql_service.ts";

const story = test.skipIf(process.platform !== "linux");
const PHOTO = randomBytes(6 * MIB);
const DEPLOY = ["deploy", "orders/orders.ts", "--observe", "0"];
let cluster: TestCluster, ann: ClusterNode, other: ClusterNode;

beforeAll(async () => {
  cluster = TestCluster.ofHomes({ ann: {}, bob: {} });
  [ann, other] = cluster.nodes as [ClusterNode, ClusterNode];
  await Promise.all([ann.up(), other.up()]);
  await other.join(await ann.token());
  await untilNodeSpecsKnown([ann, other]);
});
afterAll(() => cluster?.[Symbol.asyncDispose]());

const sql = (text: string) => other.call<string>("orders", "sql", text);
const status = () => ann.json<{ owner: string; copies: { state: string }[] }>(["data", "orders", "--json"]);

async function deploy(settings: string, source = SQL_SERVICE): Promise<string> {
  ann.write("orders/orders.ts", source);
  ann.write("orders/cell.toml", `[cell.data]\ncopies = 2\n${settings}\n`);
  return (await ann.ok(DEPLOY)).stderr;
}

story("a pulled folder is repaired and pushed back to all copies", async () => {
  await deploy("");
  await until(async () => (await status()).copies.some(({ state }) => state === "in sync"), "the second copy");
  if ((await status()).owner === other.name) other = ann;
  await sql("CREATE TABLE orders AS SELECT 'tea' AS item");
  expect(await other.json(["data", "pull", "orders", "here", "--json"])).toMatchObject({ fileCount: 1 });
  expect((await other.cell(["data", "pull", "orders", "here"])).stderr).toContain("is not empty");
  using here = new Database(join(other.folder, "here/orders.db"));
  here.run("INSERT INTO orders VALUES ('cake')");
  writeFileSync(join(other.folder, "here/photo"), PHOTO);
  expect((await other.cell(["data", "push", "orders", "here"])).stderr).toContain("add --yes");
  const { replaced } = await other.json<{ replaced: string }>(["data", "push", "orders", "here", "--yes", "--json"]);
  expect(await sql("SELECT item FROM orders")).toBe("tea,cake");
  expect(readFileSync(join(other.home, "data/orders/photo")).equals(PHOTO)).toBe(true);
  using before = new Database(join(replaced, "orders.db"));
  expect(before.query("SELECT item FROM orders").values()).toEqual([["tea"]]);
  expect((await other.cell(["data", "restore", "orders"])).stderr).toContain("has no backup");
});

story("an interrupted pull leaves nothing that blocks the next one", async () => {
  const folder = join(other.folder, "interrupted");
  mkdirSync(folder);
  // A large file lets the signal come before the end of the pull.
  const owner = cluster.node((await status()).owner);
  const large = join(owner.home, "data/orders/large");
  writeFileSync(large, Buffer.alloc(32 * MIB));
  const pull = other.start(["data", "pull", "orders", folder]);
  await until(() => readdirSync(folder).length > 0, "the pull to begin");
  pull.signal("SIGINT");
  expect(await pull.exited()).toBeOneOf([130, 0]);
  rmSync(large);
  expect(readdirSync(folder).filter((name) => name.startsWith("incomplete-"))).toEqual([]);
});

story("a push warns of a truncated database, and of a link whose target it does not copy", async () => {
  mkdirSync(join(other.folder, "import"));
  using source = new Database(":memory:");
  source.run("CREATE TABLE t AS SELECT zeroblob(10000)");
  writeFileSync(join(other.folder, "import/cut.db"), source.serialize().subarray(0, 5000));
  symlinkSync("../here/orders.db", join(other.folder, "import/orders.db"));
  const { stderr } = await other.cell(["data", "push", "orders", "import"]);
  expect(stderr).toMatch(/warning: .*cut\.db.*\nwarning: .*orders\.db.*nothing was changed/s);
});

story("a rollback tells of a migration, and the command that it prints undoes it", async () => {
  mkdirSync(join(ann.folder, "usb"));
  const settings = `backup = "${ann.folder}/usb"`;
  await expect(deploy(settings)).rejects.toThrow("cell secret set orders CELL_BACKUP_KEY < backup.key");
  await using inCi = new PtyCommand(ann, DEPLOY, { env: { CI: "true" } });
  await inCi.shows("needs a key");
  await using atTerminal = new PtyCommand(ann, DEPLOY);
  expect(await atTerminal.exited()).toBe(0);
  await atTerminal.shows("Keep it outside");
  expect(atTerminal.sent).toMatch(/CELL_BACKUP_KEY=\w{48}/);
  await until(async () => (await other.ok(["data", "orders"])).stdout.includes("last trial restore"), "the backup");
  expect(await deploy(settings, `${SQL_SERVICE}db.run("DROP TABLE IF EXISTS orders");`)).not.toContain(
    "CELL_BACKUP_KEY=",
  );
  const { stderr } = await other.ok(["rollback", "orders"]);
  expect(stderr).toContain("the schema of orders.db has changed");
  await other.ok([.../cell (data restore \S+ --at \S+)/.exec(stderr)![1]!.split(" "), "--yes"]);
  expect(await sql("SELECT item FROM orders")).toBe("tea,cake");
});

story("a restore repairs a service that cannot start", async () => {
  const at = new Date().toISOString();
  other.write("bad/poison", "");
  await other.ok(["data", "push", "orders", "bad", "--yes"]);
  await until(
    async () =>
      (await Promise.all(cluster.nodes.map((node) => node.cell(["logs", "orders"])))).some(({ stdout }) =>
        stdout.includes("poisoned")
      ),
    "a crash",
  );
  await other.ok(["data", "pull", "orders", "then", "--at", at]);
  expect(existsSync(join(other.folder, "then/photo"))).toBe(true);
  await other.ok(["data", "restore", "orders", "--at", at, "--yes"]);
  expect(await sql("SELECT item FROM orders")).toBe("tea,cake");
});
