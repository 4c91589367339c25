import { expect, test } from "bun:test";
import { CellError, SECOND } from "../../base/mod.ts";
import { IS_SOAK, SOAK_LIMIT_MS } from "../../base/testing/mod.ts";
import { forEachSeed, Random } from "../../base/sim/mod.ts";
import type { Sizing } from "./mod.ts";
import { withHello } from "./testing/hello_service_fixture.ts";
import { type SimulatedAgent, wordOf } from "./testing/simulated_agent.ts";
import type { SimulatedFleet } from "./testing/simulated_fleet.ts";

const NODES = ["a", "a", "b", "b"].map((side) => ({ labels: { side } }));
const OTHER: Partial<Sizing> = {
  keep: 3,
  spread: "zone",
  where: ["side=b"],
  replaceAfterMs: 5 * SECOND,
  isReplaceAfterSet: true,
  minReplicas: 1,
  maxReplicas: 9,
  idleMs: 7 * SECOND,
  policy: Uint8Array.of(1, 2, 3),
};

/** The settings in the size record itself, which is all that a node of an earlier release reads. */
function recordedOn({ core }: SimulatedAgent): Partial<Sizing> {
  const { id: _id, parent: _parent, generation: _generation, moves: _moves, movesId: _movesId, ...settings } =
    core.records.table.get("size", "hello")!.body;
  return settings;
}

/** Runs until the records have the outcome of the trial, and all is as they say. */
function conclude(world: SimulatedFleet): void {
  world.settle();
  world.until(() => world.fleetAgents.every((node) => recordedOn(node).trial === undefined), "the trial has ended");
  world.settle();
}

function oldNodes(world: SimulatedFleet): SimulatedAgent[] {
  return world.up.filter(({ host }) => host.instances.some(({ code }) => wordOf(code.package) === "v1"));
}

test("a failed release takes all its settings back, and a sound one keeps them", () => {
  const { world } = withHello({ nodes: NODES }, { keep: 2, where: ["side=a"] });
  const ann = world.nodes[0]!;
  const before = recordedOn(ann);
  ann.keep("hello", "bad", OTHER);
  conclude(world);
  for (const node of world.nodes) expect(recordedOn(node)).toEqual(before);
  expect(world.running("hello")).toEqual(["ann v1", "bob v1"]);
  expect(world.starts.map(({ code }) => wordOf(code.package))).not.toContain("v1");
  ann.keep("hello", "v2", OTHER);
  conclude(world);
  for (const node of world.nodes) expect(recordedOn(node)).toMatchObject(OTHER);
  expect(ann.status("hello")).toMatchObject({ up: 3, conflicts: [] });
});

test("the settings go back when the writer is gone", () => {
  const { world, others: [writer] } = withHello({ nodes: 4 }, { keep: 1 });
  writer!.keep("hello", "bad", { keep: 4 });
  world.until(() => world.nodes.every(({ core }) => core.plan("hello")!.before !== undefined), "all have the trial");
  writer!.crash();
  conclude(world);
  expect(world.fleetAgents.map((node) => recordedOn(node).keep)).toEqual([1, 1, 1]);
  expect(world.running("hello")).toHaveLength(1);
});

test("a full disk on a spare node causes no loop while no node may sign the undone settings", () => {
  const nodes = ["a", "a", "a", "b"].map((side, at) => ({
    labels: { side },
    managers: ["ann"],
    capacity: at === 0 ? 100 : 1,
  }));
  const { world } = withHello({ nodes }, { keep: 1, where: ["side=a"] });
  const ann = world.nodes[0]!;
  const spare = world.nodes[1]!;
  spare.host.isDiskFull = true;
  ann.keep("hello", "bad", { where: ["side=b"] });
  world.until(() => world.nodes.every(({ core }) => core.plan("hello")!.before !== undefined), "all have the trial");
  ann.crash();
  world.until(() => oldNodes(world).length > 0, "the other spare node starts v1");
  let orders = 0;
  world.onOrder = () => void orders++;
  world.run(10 * SECOND);
  expect(recordedOn(spare).trial).toBeDefined();
  expect(orders).toBeWithin(1, 10);
  expect(world.running("hello")).toEqual(["cid v1"]);
});

test("exactly-one holds until the release that gives it up has passed, and a command waits for the new size", () => {
  const { world } = withHello({ nodes: 3 }, { keep: "exactly-one" });
  const ann = world.nodes[0]!;
  ann.keep("hello", "bad", { keep: 3 });
  conclude(world);
  expect(new Set(world.starts.map(({ node }) => node)).size).toBe(1);
  expect(ann.status("hello")).toMatchObject({ keep: "exactly-one", up: 1 });
  ann.keep("hello", "v2", { keep: 3 });
  world.follow(ann, "hello");
  expect(world.running("hello")).toEqual(["ann v2", "bob v2", "cid v2"]);
});

test("a failed release that came with exactly-one leaves two old replicas", () => {
  const { world } = withHello({ nodes: 3 }, { keep: 2 });
  const before = world.running("hello");
  world.nodes[0]!.keep("hello", "bad", { keep: "exactly-one" });
  conclude(world);
  expect(world.running("hello")).toEqual(before);
});

test.each([true, false])("one replica goes back to its node, whatever the failed release wrote (files: %p)", (has) => {
  const { world, holders: [home] } = withHello({ nodes: NODES }, { keep: "exactly-one", where: ["side=a"] });
  if (has) home!.host.write("hello");
  world.settle();
  home!.keep("hello", "bad", { where: ["side=b"] });
  world.until(() => world.starts.length > 0, "the trial");
  world.nodes.find(({ name }) => name === world.starts[0]!.node)!.host.write("hello");
  conclude(world);
  expect(world.running("hello")).toEqual([`${home!.name} v1`]);
  expect(home!.status("hello").problems).toEqual([]);
});

test("a scale, a stop and a move during the trial stay", () => {
  const during = (change: (world: SimulatedFleet, from: SimulatedAgent, to: SimulatedAgent) => void) => {
    const { world, holders: [from], others } = withHello({ nodes: 3 }, { keep: 1 });
    from!.keep("hello", "bad", { idleMs: 7 * SECOND });
    change(world, from!, others[0]!);
    return { world, from: from!, to: others[0]! };
  };
  const scaled = during((_, from) => from.resize("hello", { keep: 3 }));
  conclude(scaled.world);
  expect(recordedOn(scaled.from)).toMatchObject({ keep: 3, idleMs: undefined });
  const moved = during((_, from, to) => from.move("hello", from, to));
  conclude(moved.world);
  expect([moved.world.running("hello"), recordedOn(moved.to).idleMs]).toEqual([[`${moved.to.name} v1`], undefined]);
  const stopped = during((world, from) => {
    world.until(() => from.status("hello").undone !== null, "the failure");
    from.resize("hello", { isStopped: true });
  });
  conclude(stopped.world);
  expect(recordedOn(stopped.from)).toMatchObject({ isStopped: true, idleMs: undefined });
});

test("a release that replaces one on trial goes back to the settings before both, and so does a rollback", () => {
  for (const next of ["deploy", "secret", "rollback"]) {
    const { world, holders: [node] } = withHello({ nodes: 3 }, { keep: 1 });
    node!.keep("hello", "v2", { keep: 3 });
    if (next === "deploy") node!.keep("hello", "bad");
    else if (next === "secret") node!.setSecret("hello", "KEY", "bad");
    else node!.rollback("hello");
    conclude(world);
    expect(world.running("hello"), next).toEqual([`${node!.name} v1`]);
  }
});

test("a stopped service stays stopped under its old settings", () => {
  const { world, holders: [node] } = withHello({ nodes: 2 }, { keep: 1 });
  node!.resize("hello", { isStopped: true });
  node!.keep("hello", "bad", { keep: 2 });
  conclude(world);
  expect(recordedOn(node!)).toMatchObject({ keep: 1, isStopped: true });
  node!.keep("hello", "v2", { keep: 2 });
  conclude(world);
  expect(world.running("hello")).toEqual(["ann v2", "bob v2"]);
});

test("settings that leave no room for the way back are refused", () => {
  const long = (fill: number) => ({ policy: new Uint8Array(200).fill(fill), where: [`a!=${`${fill}`.repeat(100)}`] });
  const { holders: [node] } = withHello({ nodes: 1 }, long(1));
  expect(() => node!.keep("hello", "v2", long(2))).toThrow("Deploy the code and the settings one after the other");
  node!.keep("hello", "v2", { keep: 2 });
});

/** Deploys of failing code with any settings, among crashes and partitions. v1 is checked against its own settings. */
function storm(seed: number): void {
  const chance = new Random(seed);
  const sizing = () => ({
    keep: chance.pick(["exactly-one", "exactly-one", 1, 2, 3, "every-node"] as const),
    where: chance.pick([[], ["side=a"], ["side=b"]]),
    idleMs: chance.integer(1, 9) * SECOND,
  });
  const old = sizing();
  const link = { loss: chance.pick([0, 0.1]), reordering: 0.1 };
  const { world, holders } = withHello({ seed, nodes: NODES, link }, old);
  const before = recordedOn(holders[0]!);
  const hasFiles = (old.keep === 1 || old.keep === "exactly-one") && chance.withProbability(0.5);
  if (hasFiles) holders[0]!.host.write("hello");
  world.settle();
  world.onOrder = (node, { release, isLeased, where, idleMs }) => {
    if (wordOf(release.package) !== "v1") return;
    expect(old.where.every((condition) => condition === `side=${node.traits.labels!["side"]}`)).toBe(true);
    expect({ where, idleMs }).toEqual({ where: old.where, idleMs: old.idleMs });
    if (old.keep === "exactly-one") expect(isLeased).toBe(true);
  };
  for (let step = 0; step < 12; step++) {
    const node = chance.pick(world.nodes);
    const deploy = (): void => {
      if (!node.isUp || node.core.spreader.isListening) return;
      try {
        node.keep("hello", "bad", sizing());
      } catch (error) {
        if (!(error instanceof CellError) || error.code === "INTERNAL") throw error;
      }
    };
    chance.pick([
      deploy,
      deploy,
      () => node.crash(),
      () => node.isUp || node.start(),
      () => world.gossip.network.partition([[node.gossip.address]]),
      () => world.gossip.network.heal(),
    ])();
    for (let left = chance.pick([1, 10, 40, 150]); left > 0; left--) {
      world.run(100);
      if (old.keep === "exactly-one") expect(oldNodes(world).length).toBeLessThanOrEqual(1);
    }
  }
  world.gossip.network.heal();
  for (const node of world.nodes) if (!node.isUp) node.start();
  conclude(world);
  for (const node of world.nodes) expect(recordedOn(node)).toEqual(before);
  if (hasFiles) expect(world.running("hello")).toEqual([`${holders[0]!.name} v1`]);
}

test("files that only a node knows of which is away keep their claim", () => storm(905782106));

test("a node that returns with its files during a failing release keeps their claim", () => storm(29));

test("those files keep their claim after the stand-in has dropped the service", () => storm(1216277610));

test("in any storm of failing deploys, the old release runs under its own settings only", () => {
  forEachSeed({ file: import.meta.path, test: "in any storm", count: IS_SOAK ? 400 : 4 }, storm);
}, SOAK_LIMIT_MS);
