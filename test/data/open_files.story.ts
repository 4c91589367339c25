/** A service keeps files open, and has a delayed event, while its owner dies. */
import { expect, test } from "bun:test";
import { MINUTE } from "../../lib/base/mod.ts";
import type { DelayedEvent, OwnedDataStatus } from "../../lib/service/agent_api/mod.ts";
import type { MemberStatus } from "../../lib/store/client/mod.ts";
import { untilNodeSpecsKnown } from "../cluster/fleet/hello_fixture.ts";
import { type ClusterNode, TestCluster, until } from "../harness/mod.ts";

const SOURCE = `import { ftruncateSync, openSync, readFileSync, writeFileSync, writeSync } from "node:fs";
import { event, method } from "cell";
const reminder = event<{ user: string }>("reminder");
const log = openSync("orders", "a");
const mappings: Uint8Array[] = [];
writeFileSync("table", "table");
export function place(item: string): void { writeSync(log, item); }
export function clear(): void { ftruncateSync(log); }
export function orders(): string { return readFileSync("orders", "utf8"); }
export function beginUpload(): void {
  const fd = openSync("video", "w");
  setInterval(() => writeSync(fd, "frame"), 100);
}
writeFileSync("balance", "", { flag: "a" });
const balance = openSync("balance", "r+");
export function setBalance(amount: number): void { writeSync(balance, String(amount), 0); }
export function getBalance(): number { return Number(readFileSync("balance", "utf8")); }
export function map(): void { mappings.push(Bun.mmap("table").fill(1)); }
export const remind = method({ on: "reminder", shardBy: "user" }, (_: { user: string }): void => {});
export async function plan(after: string): Promise<string> {
  return (await reminder.later({ user: "ada" }, { after, key: "ada" })).id;
}
`;

function status(node: ClusterNode): Promise<OwnedDataStatus> {
  return node.json<OwnedDataStatus>(["data", "shop", "--json"]);
}

async function canFailOver(node: ClusterNode): Promise<boolean> {
  const members = await node.json<MemberStatus[]>(["consensus", "members", "--json"]);
  return members.filter(({ role }) => role !== "learner").length === 3 &&
    (await status(node)).copies.filter(({ state }) => state === "in sync").length === 2;
}

test.skipIf(process.platform !== "linux")(
  "a log, an upload, an overwritten file and a delayed event fail over with all answered writes, and a mapping fails its call",
  async () => {
    await using cluster = await TestCluster.start({ ann: {}, bob: {}, cid: {} });
    const ann = cluster.nodes[0]!;
    await untilNodeSpecsKnown(cluster.nodes);
    ann.write("shop/shop.ts", SOURCE);
    ann.write("shop/cell.toml", "[cell.data]\n");
    await ann.ok(["deploy", "shop"]);
    await until(() => canFailOver(ann).catch(() => false), "three copies and three voters", 2 * MINUTE);
    const { copies } = await status(ann);
    const [owner, other] = copies.map(({ node }) => cluster.nodes.find(({ name }) => name === node)!) as [
      ClusterNode,
      ClusterNode,
    ];
    // The second event replaces the first.
    await other.call("shop", "plan", "1h");
    const eventId = await other.call<string>("shop", "plan", "2h");
    // The truncation is safe only if the agent sees the sandboxed worker's descriptor, and so its append mode.
    for (const call of ["beginUpload", "place old", "clear", "place a", "place b", "place c"]) {
      await other.ok(["call", "shop", ...call.split(" ")]);
    }
    for (const amount of ["200", "300", "400", "500"]) await other.ok(["call", "shop", "setBalance", amount]);
    await owner.kill();
    const orders = (): Promise<string | undefined> => other.call<string>("shop", "orders").catch(() => undefined);
    expect(await until(orders, "a follower to take over", 2 * MINUTE)).toBe("abc");
    expect(await other.call<number>("shop", "getBalance")).toBe(500);
    const delayedIds = async (): Promise<string> =>
      (await other.json<DelayedEvent[]>(["events", "delayed", "--json"])).map(({ id }) => id).join();
    await until(async () => await delayedIds() === eventId, "the next owner to have the event");

    for (const method of ["map", "orders"]) {
      await expect(other.ok(["call", "shop", method])).rejects.toThrow('"table" cannot be copied');
    }
    await expect(other.ok(["health", "--all"])).rejects.toThrow("calls fail");
    expect((await status(other)).unprotected).toEqual([{ path: "table", reason: expect.stringContaining("mapped") }]);
  },
  5 * MINUTE,
);
