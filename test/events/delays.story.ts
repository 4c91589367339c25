/** Delayed events with real agents. */
import { expect, test } from "bun:test";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import type { DelayedEvent, OwnedDataStatus } from "../../lib/service/agent_api/mod.ts";
import { ClusterNode, TestCluster, until } from "../harness/mod.ts";

const REMINDERS = `import { event, method } from "cell";
type Reminder = { user: string; text: string };
const reminder = event<Reminder>("reminder");
const seen: Record<string, number> = {};
export const send = method({ on: "reminder", shardBy: "user" }, ({ text }: Reminder): void => { seen[text] ??= Date.now(); });
export const all = (): Record<string, number> => seen;
export async function plan(text: string, after: string): Promise<string> {
  return (await reminder.later({ user: "ada", text }, { after, key: "ada" })).id;
}
`;

async function delayedIds(node: ClusterNode): Promise<string[]> {
  return (await node.json<DelayedEvent[]>(["events", "delayed", "--json"])).map(({ id }) => id);
}

test("a delayed event outlives the agent, is not early, holds up no key, and can be replaced and dropped", async () => {
  await using node = new ClusterNode("one");
  await node.up();
  await node.deploy("reminders", REMINDERS);
  await node.call("reminders", "plan", "replaced", "1h");
  const id = await node.call<string>("reminders", "plan", "next year", "365d");
  const beforeMs = Date.now();
  await node.ok(["publish", "reminder", "user=ada", "text=soon", "--after", "3s"]);
  await node.killAgent();
  await node.up();
  const seen = () => node.call<Record<string, number>>("reminders", "all");
  expect(await until(async () => (await seen())["soon"], "the due event")).toBeGreaterThanOrEqual(beforeMs + 3000);
  await until(async () => String(await delayedIds(node)) === id, "one event to be left");
  expect((await node.ok(["events"])).stdout).toMatch(/reminder {2}delayed 1 {2}next \d{4}-.* UTC \(in 364 d/);
  await node.ok(["events", "drop", id]);
  expect([await delayedIds(node), Object.keys(await seen())]).toEqual([[], ["soon"]]);
  expect((await node.cell(["call", "reminders", "plan", "x", "400d"])).stderr).toContain("at most 366 days");
}, 2 * MINUTE);

test("an event replaces the one of its key on another node", async () => {
  await using cluster = await TestCluster.start({ ann: {}, bob: {} });
  const [ann, bob] = [cluster.node("ann"), cluster.node("bob")];
  await ann.deploy("first", REMINDERS);
  await bob.deploy("second", REMINDERS);
  await ann.call("first", "plan", "replaced", "1h");
  const id = await bob.call<string>("second", "plan", "kept", "2h");
  await until(async () => String(await delayedIds(ann)) === id, "the later event to be the only one");
}, 2 * MINUTE);

test.skipIf(process.platform !== "linux")("the delayed event of a service with copies outlives its node", async () => {
  await using cluster = await TestCluster.start({ ann: {}, bob: {}, cat: {} });
  const ann = cluster.node("ann");
  await ann.ok(["deploy", "consensus", "--instances", "3"]);
  mkdirSync(join(ann.folder, "reminders"));
  ann.write("reminders/index.ts", REMINDERS);
  ann.write("reminders/cell.toml", "[cell.data]\ncopies = 3\n");
  await ann.ok(["deploy", "reminders"]);
  const [owner, other] = await until(
    async () => {
      const { copies } = await ann.json<OwnedDataStatus>(["data", "reminders", "--json"]);
      const isInSync = copies.length === 3 && copies.slice(1).every(({ state }) => state === "in sync");
      return isInSync ? copies.map(({ node }) => cluster.node(node)) : undefined;
    },
    "three copies",
    MINUTE,
  );
  await ann.call("reminders", "plan", "replaced", "1h");
  const id = await ann.call<string>("reminders", "plan", "kept", "2h");
  await owner!.kill();
  await until(async () => String(await delayedIds(other!)) === id, "the next owner to have the event", 2 * MINUTE);
}, 5 * MINUTE);
