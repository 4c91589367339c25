import { expect, test } from "bun:test";
import { MIB, MINUTE, SECOND, seededRandom } from "../../base/mod.ts";
import type { Handling } from "../../schema/mod.ts";
import type { Consumer } from "./outbound_peer_channels.ts";
import { type InstanceReport, type NodeResources, SHARDS } from "./mod.ts";
import { betterOfTwo, fittingConsumers, scoreParts, totalScore } from "./consumer_score.ts";
import { ShardMap } from "./shard_map.ts";
import { SimulatedCluster } from "./testing/simulated_cluster.ts";

function consumer(
  id: string,
  instance: Partial<InstanceReport> = {},
  resources: Partial<NodeResources> = {},
): Consumer {
  return {
    ...{ id, node: id.split("/")[0]!, handler: "h", isSlow: false, moved: [] },
    resources: { cores: 4, freeCores: 4, memoryBytes: 1024 * MIB, freeBytes: 512 * MIB, ...resources },
    instance: { name: id, share: null, busy: 0, waiting: [0, 0, 0, 0], handlers: [], ...instance },
  };
}

function owners(consumers: readonly Consumer[], needs?: Handling["needs"]): string[] {
  const map = new ShardMap(consumers, needs);
  return Array.from({ length: SHARDS }, (_, shard) => map.ownerOf(shard)!.id);
}

test("shards are spread evenly, and one more instance takes its share from the others and moves nothing else", () => {
  const four = ["a/s@1", "a/s@2", "b/s@1", "c/s@1"].map((id) => consumer(id));
  const before = owners(four);
  const after = owners([consumer("b/s@2"), ...four]);
  for (const { id } of four) expect(before.filter((one) => one === id).length).toBeWithin(210, 300);
  const moved = after.filter((id, shard) => id !== before[shard]);
  expect(new Set(moved)).toEqual(new Set(["b/s@2"]));
  expect(moved.length).toBeWithin(165, 245);
});

test("a release on trial gets its share of the shards, and all of them when it is alone", () => {
  const trial = consumer("a/s@3", { share: 0.25 });
  expect(owners([consumer("a/s@1"), consumer("a/s@2"), trial]).filter((id) => id === trial.id)).toHaveLength(256);
  expect(new Set(owners([trial]))).toEqual(new Set([trial.id]));
});

test("a node that is smaller than the needs gets no shard", () => {
  const consumers = [
    consumer("pi/s@1", {}, { cores: 1 }),
    consumer("tiny/s@1", {}, { memoryBytes: MIB }),
    consumer("big/s@1"),
  ];
  expect(new Set(owners(consumers, { cpu: 2, memoryBytes: 2 * MIB }))).toEqual(new Set(["big/s@1"]));
});

test("the score weighs load, resources, priority and affinity", () => {
  const one = consumer("a/s@1", { busy: 0.25, waiting: [1, 2, 3, 4] }, { freeCores: 1 });
  const parts = scoreParts(one, { needs: { cpu: 2 }, level: 2, node: "a" });
  expect(parts).toEqual({ load: 0.75, resources: 0.5, priority: 0.3, affinity: 0.5 });
  expect(totalScore(parts)).toBeCloseTo(0.3 * 0.75 + 0.25 * 0.5 + 0.25 * 0.3 + 0.2 * 0.5);
  expect(scoreParts(one, { needs: undefined, level: 0, node: "b", owner: one.id }).affinity).toBe(1);
  expect(scoreParts(consumer("b/s@1"), { needs: undefined, level: 0, node: "a" })).toMatchObject({
    priority: 1,
    affinity: 0,
  });
});

test("resources of 0 exclude an instance, unless they exclude all", () => {
  const full = [consumer("a/s@1", {}, { freeBytes: MIB }), consumer("b/s@1", {}, { freeCores: 0 })];
  const needs = { cpu: 1, memoryBytes: 2 * MIB };
  expect(fittingConsumers([...full, consumer("c/s@1")], needs).map(({ id }) => id)).toEqual(["c/s@1"]);
  expect(fittingConsumers(full, needs)).toEqual(full);
});

test("the better of two random candidates wins: never the worst, and not always the best", () => {
  const consumers = [0, 0.2, 0.4, 0.6].map((busy, index) => consumer(`n${index}/s@1`, { busy }));
  const random = seededRandom(1);
  const picks = Array.from(
    { length: 1200 },
    () => betterOfTwo(consumers, { needs: undefined, level: 1, node: "" }, random),
  );
  expect(consumers.map((one) => Math.round(picks.filter((pick) => pick === one).length / 200))).toEqual([3, 2, 1, 0]);
});

/** Three nodes with one instance each. */
function threeNodes(options: Partial<Handling>): SimulatedCluster {
  const world = new SimulatedCluster(1, ["a", "b", "c"]);
  world.deploy(["a", "b", "c"], "s", { shardBy: "key", ...options });
  for (const { id } of world.nodes) world.start(`${id}/s@1`);
  world.pass(SECOND);
  return world;
}

function traffic(world: SimulatedCluster, seconds: number, perSecond = 6): void {
  for (let count = 0; count < seconds * perSecond; count++) {
    world.publish(world.chance.pick(["a", "b"]), `k${world.chance.integer(1, 5000)}`);
    world.pass(SECOND / perSecond);
  }
}

function moves(world: SimulatedCluster): number[] {
  return world.log.flatMap((line) => /^c: s@1 is slow .*: (\d+) shards/.exec(line)?.[1] ?? []).map(Number);
}

test("a shard moves when its running events are done, whichever node published them", () => {
  const world = new SimulatedCluster(1, ["a", "b"]);
  world.deploy(["a", "b"], "s", { shardBy: "key" });
  world.start("a/s@1");
  world.behave = () => ({ ms: 20 * SECOND });
  world.pass(SECOND);
  world.publish("a", "k");
  world.pass(SECOND);
  world.start("b/s@1");
  world.stop("a/s@1", "drain");
  world.publish("b", "k");
  world.settle();
  const [first, second] = world.attempts;
  expect([first!.consumer, second!.consumer]).toEqual(["a/s@1", "b/s@1"]);
  expect(second!.atMs - first!.atMs).toBeWithin(20 * SECOND, 21 * SECOND);
});

test("a slow instance loses a tenth of its shards every 10 s until it is below 1.2 x, and gets them back later", () => {
  const world = threeNodes({ expectedMs: 100 });
  let slowMs = 160;
  world.behave = ({ consumer }) => ({ ms: consumer === "c/s@1" ? slowMs : 100 });
  traffic(world, 25);
  expect(moves(world).length).toBeWithin(1, 3);
  slowMs = 100;
  traffic(world, 40);
  const all = moves(world);
  for (const count of all) expect(count).toBeWithin(30, 40);
  const shareOfC = (seconds: number): number => {
    const from = world.attempts.length;
    traffic(world, seconds, 40);
    return world.attempts.slice(from).filter(({ consumer }) => consumer === "c/s@1").length /
      (world.attempts.length - from);
  };
  expect(shareOfC(15)).toBeCloseTo((1 - all.length / 10) / 3, 1);
  world.pass(7 * MINUTE);
  expect(shareOfC(15)).toBeCloseTo(1 / 3, 1);
  expect(moves(world)).toEqual(all);
});

test.each([
  ["at 1.4 x nothing moves", [140, 140], 0],
  ["after 1.6 x, shards go on moving at 1.3 x", [160, 130], 7],
])("%s", (_, [firstMs, laterMs], least) => {
  const world = threeNodes({ expectedMs: 100 });
  world.behave = ({ consumer, atMs }) => ({
    ms: consumer !== "c/s@1" ? 100 : atMs < 15 * SECOND ? firstMs! : laterMs!,
  });
  traffic(world, 90);
  expect(Math.min(7, moves(world).length)).toBe(least);
});

test("fewer than 20 calls in a minute move nothing", () => {
  const world = threeNodes({ expectedMs: 100 });
  world.behave = () => ({ ms: 500 });
  traffic(world, 120, 0.4);
  expect(world.log).toEqual([]);
});

test("without expectedMs the median of the day is the measure", () => {
  const world = threeNodes({});
  world.behave = ({ consumer, atMs }) => ({ ms: consumer === "c/s@1" && atMs > 2 * MINUTE ? 200 : 100 });
  traffic(world, 120, 3);
  expect(world.log).toEqual([]);
  traffic(world, 60, 3);
  expect(moves(world).length).toBeGreaterThan(0);
});

test("if all instances are slow nothing moves, and each node says so once", () => {
  const world = threeNodes({ expectedMs: 100 });
  world.behave = () => ({ ms: 300 });
  traffic(world, 50, 12);
  expect(world.log.map((line) => line.slice(0, 40)).sort()).toEqual(
    ["a", "b", "c"].map((node) => `${node}: warn: all instances of found s.handle`),
  );
});

test("a key that only one side of a trial wants stays on that side", () => {
  const variant = (only: string[], isCandidate: boolean) => ({
    options: { on: "e", shardBy: "key", only, order: "key", priority: "medium", retries: 5 } as const,
    isCandidate,
  });
  const keys = (name: string) => Array.from({ length: 40 }, (_, index) => `${name}${index}`);
  const variants = [
    variant([...keys("both"), ...keys("old")], false),
    variant([...keys("both"), ...keys("new")], true),
  ];
  const map = new ShardMap([consumer("a/s@1"), consumer("a/s@2", { share: 0.5 })], undefined, variants);
  const ownersOf = (name: string) => [...new Set(keys(name).map((key) => map.ownerOfKey(key)!.id))].sort();
  expect(["old", "new", "both"].map(ownersOf)).toEqual([["a/s@1"], ["a/s@2"], ["a/s@1", "a/s@2"]]);
});

test.each([
  ["another field", { shardBy: "other" }, false],
  ["no field", {}, false],
  ["another field, before the agent restarted", { shardBy: "other" }, true],
])("new events do not pass the waiting ones that were keyed by %s", (_, before, isRestarted) => {
  const world = new SimulatedCluster(1, ["a"]);
  world.behave = ({ id, attempt }) => ({ ms: 100, result: id === "event-0" && attempt < 3 ? "failed" : "done" });
  world.deploy(["a"], "s", before);
  world.start("a/s@1");
  for (const key of ["x", "y"]) world.publish("a", key);
  world.pass(SECOND / 2);
  world.deploy(["a"], "s", { shardBy: "key" });
  const [, dropped] = ["x", "z", "y"].map((key) => world.publish("a", key));
  world.pass(SECOND / 4);
  expect(world.node("a").agent!.core.tracker.drop(dropped!.id)).toHaveLength(1);
  dropped!.state = "refused";
  world.pass(SECOND / 4);
  if (isRestarted) {
    world.crashAgent(world.node("a"));
    world.startAgent(world.node("a"));
  }
  world.settle();
  const [first, second] = world.attempts.slice(-2);
  expect([first!.id, second!.id]).toEqual(["event-2", "event-4"]);
  expect(second!.atMs - first!.atMs).toBeLessThan(100);
});
