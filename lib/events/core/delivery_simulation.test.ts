import { expect, test } from "bun:test";
import { SECOND } from "../../base/mod.ts";
import { soakSize } from "../../base/testing/mod.ts";
import { forEachSeed } from "../../base/sim/mod.ts";
import { EVENT, SimulatedCluster } from "./testing/simulated_cluster.ts";

const NODES = ["a", "b", "c"];

function eachSeed(name: string, run: (seed: number) => void): void {
  const options = { file: import.meta.path, test: name, count: soakSize(4, 400) };
  test(name, () => forEachSeed(options, run));
}

/** Three nodes with handlers of every kind, which fail now and then. */
function busyWorld(seed: number): SimulatedCluster {
  const world = new SimulatedCluster(seed, NODES);
  world.deploy(NODES, "keyed", { shardBy: "key" }, { shardBy: "key", order: "none", maxConcurrency: 2, retries: 1 });
  world.deploy(["b", "c"], "plain", { maxConcurrency: 3 });
  const { chance } = world;
  world.behave = () => ({
    ms: chance.withProbability(0.1) ? chance.integer(100, 1500) : chance.integer(1, 40),
    result: chance.withProbability(0.9) ? "done" : chance.pick(["failed", "failed", "rejected"] as const),
  });
  return world;
}

/** Publishes at all nodes for 40 s, and meanwhile does some of `troubles`. */
function storm(world: SimulatedCluster, troubles: readonly (() => void)[]): void {
  const { chance } = world;
  for (let round = 0; round < 80; round++) {
    for (let count = chance.integer(0, 5); count > 0; count--) {
      world.publish(chance.pick(NODES), `k${chance.integer(1, 5)}`);
    }
    world.pass(chance.integer(0, 20));
    if (chance.withProbability(0.6)) chance.pick(troubles)();
    world.pass(chance.integer(0, SECOND));
  }
}

function instanceTroubles(world: SimulatedCluster): (() => void)[] {
  const { chance } = world;
  const consumer = () =>
    `${chance.pick(["a/keyed", "b/keyed", "c/keyed", "b/plain", "c/plain"])}@${chance.integer(1, 2)}`;
  const start = () => world.start(consumer());
  return [start, start, () => world.stop(consumer(), "drain"), () => world.stop(consumer(), "kill")];
}

eachSeed("while instances come, drain and die, a key runs on one instance of the cluster at a time", (seed) => {
  const world = busyWorld(seed);
  world.pass(SECOND);
  storm(world, instanceTroubles(world));
  world.settle();
  expect(
    [...world.published.values()].every(({ state, handlers }) => state === "acknowledged" && handlers.length === 3),
  )
    .toBe(true);
  expect(world.isCalm).toBe(true);
});

eachSeed(
  "lost sync messages, crashes, partitions and full disks lose no acknowledged event and keep the order",
  (seed) => {
    const world = busyWorld(seed);
    const { chance, nodes } = world;
    world.syncLoss = 0.4;
    world.isCalm = false;
    const forSome = (maxMs: number, begin: () => void, end: () => void): void => {
      begin();
      world.timeline.after(chance.integer(1, maxMs), end);
    };
    storm(world, [
      ...instanceTroubles(world),
      (node = chance.pick(nodes)) => forSome(5 * SECOND, () => world.crashAgent(node), () => world.startAgent(node)),
      (node = chance.pick(nodes)) => forSome(20 * SECOND, () => world.part(node, 1), () => world.part(node, 0)),
      ({ disk } = chance.pick(nodes)) => forSome(SECOND, () => (disk.isFull = true), () => (disk.isFull = false)),
    ]);
    world.syncLoss = 0;
    world.pass(35 * SECOND);
    world.settle();
    expect(world.done.size).toBeGreaterThan(0);
    for (const { agent } of nodes) {
      expect(agent!.registry.handlersOf(EVENT).map((one) => one.nodes.length)).toEqual([3, 3, 2]);
    }
  },
);

test("an agent that crashes at any one step loses no acknowledged event and keeps the order", () => {
  const run = (victim: string, crashStep: number): number => {
    const world = new SimulatedCluster(1, ["a", "b"]);
    world.deploy(["b"], "keyed", { shardBy: "key" });
    world.start("b/keyed@1");
    world.behave = ({ id, attempt }) => ({ ms: 5, result: id === "event-1" && attempt === 1 ? "failed" : "done" });
    world.pass(100);
    let steps = 0;
    world.onStep = (node) => {
      if (node.id !== victim || ++steps !== crashStep) return;
      world.crashAgent(node);
      world.timeline.after(50, () => world.startAgent(node));
    };
    for (const key of ["k", "k", "other", "k"]) world.publish("a", key);
    world.settle();
    if (crashStep === Infinity) expect(world.done.size).toBe(4);
    return steps;
  };
  for (const victim of ["a", "b"]) {
    const steps = run(victim, Infinity);
    expect(steps).toBeGreaterThan(10);
    for (let step = 1; step <= steps; step++) run(victim, step);
  }
});
