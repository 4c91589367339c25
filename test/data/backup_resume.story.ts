/** The backup in a folder goes on under each new owner, and keeps holes. Each test goes on where the one before has ended. */
import { Database } from "bun:sqlite";
import { afterAll, beforeAll, expect, test } from "bun:test";
import { mkdirSync, readdirSync, renameSync, statSync } from "node:fs";
import { join } from "node:path";
import { MIB, MINUTE, SECOND } from "../../lib/base/mod.ts";
import type { OwnedDataStatus } from "../../lib/service/agent_api/mod.ts";
import type { MemberStatus } from "../../lib/store/client/mod.ts";
import { untilNodeSpecsKnown } from "../cluster/fleet/hello_fixture.ts";
import { type ClusterNode, TestCluster, until } from "../harness/mod.ts";
import { SQL_SERVICE } from "./fixtures/sql_service.ts";

const isSkipped = process.platform !== "linux";
const story = test.skipIf(isSkipped);
const KEY = "the key of this story";
const RESERVED_BYTES = 200 * MIB;
const SOURCE = `${SQL_SERVICE}import { truncateSync, writeFileSync } from "node:fs";
export function reserve(): void {
  writeFileSync("reserved", "head");
  truncateSync("reserved", ${RESERVED_BYTES});
}
`;
let cluster: TestCluster, place: string;
/** A node that does not own the data. */
let other: ClusterNode;

const sql = (text: string) => other.call<string>("orders", "sql", text);
const status = () => other.json<OwnedDataStatus>(["data", "orders", "--json"]);

beforeAll(async () => {
  if (isSkipped) return;
  cluster = await TestCluster.start({ ann: {}, bob: {}, cid: {} });
  other = cluster.nodes[0]!;
  await untilNodeSpecsKnown(cluster.nodes);
  place = join(other.folder, "place");
  mkdirSync(place);
  other.write("orders/orders.ts", SOURCE);
  other.write("orders/cell.toml", `[cell.data]\nbackup = "${place}"\n`);
  await other.ok(["secret", "set", "orders", "CELL_BACKUP_KEY", "--new"], { stdin: KEY });
  await other.ok(["deploy", "orders/orders.ts", "--observe", "0"]);
  await sql("CREATE TABLE orders AS SELECT 'first' AS item, randomblob(6000000) AS photo");
  await other.ok(["call", "orders", "reserve"]);
  await untilBackedUp();
}, 3 * MINUTE);
afterAll(() => cluster?.[Symbol.asyncDispose]());

/** Waits until the data can fail over, and returns its owner. */
async function settledOwner(): Promise<ClusterNode> {
  const isSettled = async (): Promise<boolean> => {
    const members = await other.json<MemberStatus[]>(["consensus", "members", "--json"]);
    return members.filter(({ role }) => role !== "learner").length === 3 &&
      (await status()).copies.filter(({ state }) => state === "in sync").length === 2;
  };
  await until(() => isSettled().catch(() => false), "three copies and three voters", 2 * MINUTE);
  const [owner, follower] = (await status()).copies.map(({ node }) => cluster.node(node));
  other = follower!;
  return owner!;
}

async function untilBackedUp(): Promise<void> {
  const nowMs = Date.now();
  await until(async () => new Date((await status()).backup?.completeAt ?? 0).getTime() > nowMs, "the backup", MINUTE);
}

function bridgeCount(): number {
  return readdirSync(join(place, "segments"), { recursive: true }).filter((name) => name.includes(".start")).length;
}

function expectHole(folder: string): void {
  const { size, blocks } = statSync(join(folder, "reserved"));
  expect([size, blocks * 512 < MIB]).toEqual([RESERVED_BYTES, true]);
}

story.each<[string, (owner: ClusterNode) => Promise<unknown>]>([
  ["restart", (owner) => owner.ok(["restart", "nucleus"])],
  ["move", (owner) => other.ok(["move", "orders", owner.name, other.name])],
  ["failover", (owner) => owner.kill()],
])("after a %s, the backup goes on before its next snapshot", async (name, change) => {
  const owner = await settledOwner();
  const bridges = bridgeCount();
  await change(owner);
  const update = () => sql(`UPDATE orders SET item = '${name}'`).then(() => true, () => false);
  await until(update, "the next owner", 2 * MINUTE);
  await untilBackedUp();
  expect(bridgeCount()).toBeGreaterThan(bridges);
  await other.ok(["data", "pull", place, name], { env: { CELL_BACKUP_KEY: KEY } });
  using pulled = new Database(join(other.folder, name, "orders.db"));
  expect(pulled.query("SELECT item, integrity_check FROM orders, pragma_integrity_check").values()).toEqual([
    [name, "ok"],
  ]);
  expectHole(join(other.folder, name));
}, 5 * MINUTE);

story("a restore says how far before its time it lands, and keeps holes", async () => {
  const quietMs = Date.now();
  await until(() => Date.now() > quietMs + 11 * SECOND, "a quiet time", MINUTE);
  const { stderr } = await other.ok(["data", "restore", "orders", "--at", new Date().toISOString()]);
  expect(stderr).toMatch(/last change up to .* is [\dms ]+ earlier/);
  for (const { node } of (await status()).copies) expectHole(join(cluster.node(node).home, "data/orders"));
}, 3 * MINUTE);

story("an idle service whose place has vanished fails only health --all", async () => {
  await untilBackedUp();
  const owner = cluster.node((await status()).copies[0]!.node);
  renameSync(place, `${place}-away`);
  const vanishedMs = Date.now();
  await until(async () => (await status()).backup?.isDown === true, "the backup to be down", MINUTE);
  expect(new Date((await status()).backup!.completeAt!).getTime()).toBeLessThan(vanishedMs);
  expect((await owner.cell(["health", "--all"])).stdout).toMatch(/^ +node .* the folder does not exist/m);
  await owner.ok(["health"]);
}, 3 * MINUTE);
