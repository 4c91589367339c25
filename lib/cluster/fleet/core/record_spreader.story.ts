/** The traffic of a service that runs on every node of a large cluster. */
import { expect, test } from "bun:test";
import { SECOND, sum } from "../../../base/mod.ts";
import { withHello } from "./testing/hello_service_fixture.ts";

const NODES = 15;

test("a roll-out costs each node less than 2 KB for each member", () => {
  const { world } = withHello({ nodes: NODES }, { keep: "every-node" });
  const sent = (): number =>
    sum(world.nodes.map(({ gossip }) => world.gossip.network.traffic(gossip.address).bytesSent));
  const before = sent();
  world.nodes[0]!.keep("hello", "v2");
  expect(world.settle()).toBeLessThan(20 * SECOND);
  expect((sent() - before) / NODES).toBeLessThan(2000 * NODES);
});

test("every node learns of a start that takes long", () => {
  const { world } = withHello({ nodes: NODES }, { keep: "every-node" });
  world.nodes[0]!.keep("hello", "v2", {}, 60 * SECOND);
  world.run(7 * SECOND);
  const starting = world.nodes.map(({ core }) =>
    core.records.table.group("holding", "hello").filter(({ body }) => body.attempt?.state === "starting").length
  );
  expect(starting).toEqual(Array(NODES).fill(1));
});
