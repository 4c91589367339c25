/** Delayed events with real agents. `test/data/open_files.story.ts` has their failover. */
import { expect, test } from "bun:test";
import { MINUTE } from "../../lib/base/mod.ts";
import type { DelayedEvent } from "../../lib/service/agent_api/mod.ts";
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
  const ann = cluster.node("ann");
  const bob = cluster.node("bob");
  await ann.deploy("first", REMINDERS);
  await bob.deploy("second", REMINDERS);
  await ann.call("first", "plan", "replaced", "1h");
  const id = await bob.call<string>("second", "plan", "kept", "2h");
  await until(async () => String(await delayedIds(ann)) === id, "the later event to be the only one");
}, 2 * MINUTE);
