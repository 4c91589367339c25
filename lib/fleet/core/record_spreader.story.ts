/** The traffic of a service that runs on every node of a large cluster. */
import { expect, test } from "bun:test";
import { SECOND, sum } from "../../base/mod.ts";
import { withHello } from "./testing/hello_service_fixture.ts";
import type { SimulatedFleet } from "./testing/simulated_fleet.ts";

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

/** Collects the pairs of nodes that exchange records from now on. Each pair needs a connection. */
function watchPairs(world: SimulatedFleet): Set<string> {
  const pairs = new Set<string>();
  for (const { id, core: { spreader } } of world.up) {
    const exchangeWith = spreader.exchangeWith.bind(spreader);
    spreader.exchangeWith = (node, service, done) => {
      pairs.add(`${id} ${node}`);
      exchangeWith(node, service, done);
    };
  }
  return pairs;
}

test("only a few members connect to a node that joins", () => {
  const { world } = withHello({ nodes: NODES, later: 1 }, { keep: "every-node" });
  const pairs = watchPairs(world);
  const newcomer = world.nodes.at(-1)!;
  newcomer.start();
  world.settle();
  expect([...pairs].filter((pair) => pair.endsWith(newcomer.id)).length).toBeLessThanOrEqual(3);
});

test("a node at rest keeps its partner", () => {
  const { world } = withHello({ nodes: NODES }, { keep: "every-node" });
  const pairs = watchPairs(world);
  world.run(120 * SECOND);
  expect(pairs.size).toBeLessThanOrEqual(2 * NODES);
});

test("many changes of a node that was cut off reach all nodes soon after its return", () => {
  const { world } = withHello({ nodes: NODES }, { keep: 1 });
  const laptop = world.nodes[0]!;
  const others = world.nodes.slice(1);
  world.gossip.network.partition([[laptop.gossip.address]]);
  for (let index = 0; index < 10; index++) laptop.keep(`service-${index}`, "v1");
  world.run(90 * SECOND);
  world.gossip.network.heal();
  world.until(() => world.gossip.agrees(), "the laptop is back");
  expect(world.until(() => others.every(({ core }) => core.names().length === 11), "all know")).toBeLessThan(
    2 * SECOND,
  );
  expect(world.until(() => world.agrees(), "all have the statuses")).toBeLessThan(30 * SECOND);
});
