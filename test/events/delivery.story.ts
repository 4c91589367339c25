/** The shortest story of events with a real agent. The `*.story.ts` beside it have crashes, releases and several nodes. */
import { expect, test } from "bun:test";
import { ClusterNode, until } from "../harness/mod.ts";

const SHIPPING = `import { method } from "cell";
const shipped: number[] = [];
export const ship = method({ on: "order-placed", shardBy: "customer" }, (order: { customer: string; id: number }): void => {
  shipped.push(order.id);
});
export const all = (): number[] => shipped;
`;

test("events wait for a stopped handler, outlive the agent, and arrive in the order of their key", async () => {
  await using node = new ClusterNode("one");
  await node.up();
  await node.deploy("shipping", SHIPPING);
  await node.ok(["stop", "shipping"]);
  for (const id of [1, 2, 3]) await node.ok(["publish", "order-placed", "customer=ada", `id:=${id}`]);

  await node.killAgent();
  await node.up();
  await node.ok(["restart", "shipping"]);
  const shipped = await until(async () => {
    const ids = await node.call<number[]>("shipping", "all");
    return ids.length >= 3 ? ids : undefined;
  }, "three events to be handled");
  expect(shipped).toEqual([1, 2, 3]);
});
