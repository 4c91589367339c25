import { expect, test } from "bun:test";
import { MINUTE, PINNED_NODES_MAX, SECOND, sum } from "../../base/mod.ts";
import { forEachSeed, Random } from "../../base/sim/mod.ts";
import { seedCount } from "../../base/testing/mod.ts";
import { changedOn, changedSizing, DEFAULT_SIZING, pinnedShares, pinnedTo, type Sizing } from "./mod.ts";
import { packageOf, type SimulatedAgent } from "./testing/simulated_agent.ts";
import { SimulatedFleet } from "./testing/simulated_fleet.ts";

function pinsOf(...nodes: { id: string }[]): ReturnType<typeof pinnedTo> {
  return pinnedTo(DEFAULT_SIZING, nodes.map(({ id }) => ({ node: id, replicas: 1, isStopped: false })));
}

/** Three nodes, of which the first `count` run hello. The last one attracts every replica that the cluster places. */
function withPinnedHello(count: number, seed = 1): [SimulatedFleet, ...SimulatedAgent[]] {
  const world = new SimulatedFleet({ seed, nodes: [{}, {}, { capacity: 1000 }] });
  world.settle();
  world.nodes[0]!.keep("hello", "v1", pinsOf(...world.nodes.slice(0, count)));
  world.settle();
  return [world, ...world.nodes];
}

function changeOn(writer: SimulatedAgent, { id }: SimulatedAgent, change: Parameters<typeof changedOn>[3]): void {
  writer.resize("hello", changedOn(writer.changes.require("hello").size, writer.core, id, change));
}

test("a service stays on its node through a deploy on another one, a drain and an outage", () => {
  const [world, ann, , cid] = withPinnedHello(1);
  cid!.keep("hello", "v2");
  world.settle();
  ann!.drain();
  world.run(1 * MINUTE);
  expect(world.running("hello")).toEqual(["ann v2"]);
  ann!.crash();
  world.run(5 * MINUTE);
  expect(world.running("hello")).toEqual([]);
  expect(cid!.status("hello").problems).toEqual(["ann is missing, and is waited for"]);
  ann!.start();
  world.settle();
  expect(world.running("hello")).toEqual(["ann v2"]);
});

test("a release reaches all nodes of the service, and is undone on all", () => {
  const [world, ann] = withPinnedHello(2);
  ann!.keep("hello", "v2");
  world.settle();
  ann!.keep("hello", "bad");
  world.settle();
  expect(world.running("hello")).toEqual(["ann v2", "bob v2"]);
});

test("each node is scaled, stopped and removed by itself", () => {
  const [world, ann, bob] = withPinnedHello(2);
  changeOn(ann!, bob!, { replicas: 2 });
  changeOn(ann!, ann!, { isStopped: true });
  world.settle();
  expect(world.running("hello")).toEqual(["bob v1", "bob v1"]);
  expect(bob!.status("hello")).toMatchObject({ isStopped: false, wanted: 2, problems: [] });
  changeOn(ann!, bob!, undefined);
  world.run(10 * SECOND);
  expect(world.running("hello")).toEqual([]);
  expect(bob!.status("hello")).toMatchObject({ isStopped: true, holders: [{ node: "ann" }] });
});

test("the autoscaler adds replicas only on the service's nodes", () => {
  const [world, ann, , cid] = withPinnedHello(1);
  for (const { core } of world.nodes) core.setExtras("hello", new Map([[ann!.id, 1], [cid!.id, 1]]));
  world.run(10 * SECOND);
  expect(world.running("hello")).toEqual(["ann v1", "ann v1"]);
});

test("a service with data gets no further node, and moves only without its data", () => {
  const [world, ann, bob] = withPinnedHello(1);
  ann!.host.write("hello");
  world.run(1 * SECOND);
  world.settle();
  const { size } = ann!.changes.require("hello");
  const assertStays = (change: Partial<Sizing>) => () =>
    ann!.changes.assertDataStays("hello", ann!.changes.sizing("hello", change));
  expect(assertStays(changedOn(size, ann!.core, bob!.id, {}))).toThrow("it would start there without its data");
  expect(assertStays({ where: [], keep: 2 })).toThrow("would start without its data");
  expect(assertStays({ keep: 2 })).not.toThrow();
  expect(() => ann!.move("hello", ann!, bob!)).toThrow("--leave-data");
  ann!.move("hello", ann!, bob!, true);
  world.settle();
  expect(world.running("hello")).toEqual(["bob v1"]);
});

test("a service whose node was removed runs nowhere, and is no fault", () => {
  const [world, ann, bob] = withPinnedHello(1);
  world.expel(ann!);
  world.run(5 * MINUTE);
  expect(world.running("hello")).toEqual([]);
  expect(bob!.status("hello")).toMatchObject({ problems: [], notes: [expect.stringContaining("its node has left")] });
});

test("a node's own service stays beside one of its name that is pinned to another node", () => {
  const [world, , bob] = withPinnedHello(1);
  bob!.host.deployByHand("hello", packageOf("own"));
  world.run(1 * MINUTE);
  expect(world.running("hello")).toEqual(["ann v1", "bob own"]);
  expect(bob!.core.placement.plan("hello")).toBeUndefined();
});

test("a new number is shared evenly, and the number of nodes is limited", () => {
  const nodes = Array.from({ length: PINNED_NODES_MAX + 1 }, (_, index) => ({ id: String(index).padStart(32, "0") }));
  const membership = new Map(nodes.map((node) => [node.id, node as never]));
  const sizing = changedSizing(DEFAULT_SIZING, pinsOf(...nodes.slice(0, 3)));
  const sharesOf = (keep: number) => pinnedShares({ ...sizing, keep }, { membership }).map(({ replicas }) => replicas);
  expect([0, 2, 7].map(sharesOf)).toEqual([[0, 0, 0], [1, 1, 0], [3, 2, 2]]);
  expect(() => pinsOf(...nodes)).toThrow(`at most ${PINNED_NODES_MAX} nodes`);
});

test("under crashes and changes, a service never starts on another node, and ends up as planned", () => {
  forEachSeed({ file: import.meta.path, test: "under crashes", count: seedCount(3, 40, 600) }, (seed) => {
    const random = new Random(seed);
    const [world, ann, bob, cid] = withPinnedHello(2, seed);
    for (let step = 0; step < 8; step++) {
      const node = random.pick([ann!, bob!]);
      random.pick([
        () => changeOn(cid!, node, { replicas: 1 + step % 3 }),
        () => cid!.keep("hello", random.pick([`v${step}`, "bad"])),
        () => {
          node.crash();
          world.run(random.pick([1 * SECOND, 2 * MINUTE]));
          node.start();
        },
      ])();
      world.run(random.pick([1 * SECOND, 20 * SECOND]));
    }
    world.settle();
    expect(world.starts.filter(({ node }) => node === cid!.name)).toEqual([]);
    expect(world.running("hello")).toHaveLength(sum(cid!.status("hello").holders.map(({ wanted }) => wanted)));
  });
});
