import { expect, test } from "bun:test";
import { SECOND } from "../../base/mod.ts";
import { inSoak } from "../../base/testing/mod.ts";
import { SimulatedFleet, type WorldOptions } from "./testing/simulated_fleet.ts";
import { type SimulatedAgent, wordOf } from "./testing/simulated_agent.ts";
import { SILENCE_MS_MAX } from "./rollout_waves.ts";

/** A world in which v1 of hello runs on every node; `order` has the nodes in the order of a roll-out. */
function withHello(options: WorldOptions): { world: SimulatedFleet; ann: SimulatedAgent; order: SimulatedAgent[] } {
  const world = new SimulatedFleet(options);
  const ann = world.nodes[0]!;
  ann.keep("hello", "v1", { keep: "every-node" });
  world.settle();
  world.starts.length = 0;
  return { world, ann, order: ann.core.plan("hello")!.live.map((id) => world.byId(id)) };
}

function words(world: SimulatedFleet): string[] {
  return world.running("hello").map((one) => one.split(" ")[1]!);
}

test("a release goes to 1, 2 and 4 nodes, each wave after the one before was observed", () => {
  const { world, ann, order } = withHello({ nodes: 7 });
  world.onEnd = (node) => expect(world.running("hello")).toContain(`${node.name} v2`);
  ann.keep("hello", "v2");
  world.follow(ann, "hello");
  expect(words(world)).toEqual(Array(7).fill("v2"));
  const startOf = ({ name }: SimulatedAgent) => world.starts.find(({ node }) => node === name)!.atMs;
  const waves = [order.slice(0, 1), order.slice(1, 3), order.slice(3)].map((wave) => wave.map(startOf));
  expect(Math.min(...waves[1]!) - waves[0]![0]!).toBeGreaterThan(2 * SECOND);
  expect(Math.min(...waves[2]!) - Math.max(...waves[1]!)).toBeGreaterThan(2 * SECOND);
  expect(Math.max(...waves[2]!) - Math.min(...waves[2]!)).toBeLessThan(2 * SECOND);
  expect(ann.status("hello")).toMatchObject({ release: 2, up: 7, wanted: 7, isRollingOut: false, problems: [] });
});

test("a roll-out takes 3 nodes less than 10 s", () => {
  const { world, ann } = withHello({ nodes: 3 });
  ann.keep("hello", "v2");
  expect(world.follow(ann, "hello")).toBeLessThan(10 * SECOND);
  expect(words(world)).toEqual(["v2", "v2", "v2"]);
});

inSoak("a roll-out takes 100 nodes less than 30 s", () => {
  const { world, ann } = withHello({ nodes: 100 });
  ann.keep("hello", "v2");
  expect(world.follow(ann, "hello")).toBeLessThan(30 * SECOND);
  expect(words(world)).toEqual(Array(100).fill("v2"));
});

test("code that crashes reaches one node only, and its number is not used again", () => {
  const { world, ann, order } = withHello({ nodes: 3 });
  world.onEnd = (_, { code }) => expect(wordOf(code.package)).toBe("bad");
  ann.keep("hello", "bad");
  world.follow(ann, "hello");
  const undone = { release: 2, node: order[0]!.name, reason: "hello@1 failed to start" };
  expect(ann.status("hello")).toMatchObject({ release: 1, undone, problems: [] });
  world.run(60 * SECOND);
  expect(world.starts.map(({ node }) => node)).toEqual([order[0]!.name]);
  world.onEnd = () => {};
  order[2]!.keep("hello", "v2");
  world.settle();
  expect(ann.status("hello").releases.map(({ number }) => number)).toEqual([3, 1]);
});

test("code that fails on the last node is undone on those that had taken it", () => {
  const { world, ann, order } = withHello({ nodes: 4 });
  world.isBroken = (sha256, node) => wordOf(sha256) === "v2" && node === order[3];
  ann.keep("hello", "v2");
  world.follow(ann, "hello");
  expect(world.starts.filter(({ code }) => code.number === 2)).toHaveLength(4);
  expect(words(world)).toEqual(["v1", "v1", "v1", "v1"]);
  expect(ann.status("hello").undone).toMatchObject({ release: 2, node: order[3]!.name });
});

test("a release fails and is undone although the size has changed during its trial", () => {
  const { world, ann, order: [first] } = withHello({ nodes: 2 });
  first!.keep("hello", "bad");
  world.until(() => world.starts.length > 0, "the trial");
  first!.resize("hello", { replaceAfterMs: 5 * SECOND });
  world.settle();
  expect(ann.status("hello")).toMatchObject({ release: 1, undone: { release: 2 } });
});

test("a first release that fails leaves nothing running, and the next one is number 2", () => {
  const world = new SimulatedFleet({ nodes: 3 });
  const ann = world.nodes[0]!;
  ann.keep("hello", "bad", { keep: 3 });
  world.follow(ann, "hello");
  expect(ann.status("hello")).toMatchObject({ release: null, undone: { release: 1 }, holders: [] });
  expect(world.nodes.flatMap(({ host }) => host.instances)).toEqual([]);
  ann.keep("hello", "v1");
  world.settle();
  expect(ann.status("hello")).toMatchObject({ release: 2, up: 3, undone: null });
});

test("a full disk skips one node, which catches up by itself", () => {
  const { world, ann, order: [first] } = withHello({ nodes: 3 });
  first!.host.isDiskFull = true;
  ann.keep("hello", "v2");
  world.follow(ann, "hello");
  expect(words(world).sort()).toEqual(["v1", "v2", "v2"]);
  expect(ann.status("hello").problems).toEqual([`${first!.name} is skipped and runs release 1: the disk is full`]);
  first!.host.isDiskFull = false;
  world.settle();
  expect(words(world)).toEqual(["v2", "v2", "v2"]);
});

test("a release that every node has skipped has proved nothing, and is still undone when it fails", () => {
  const { world, ann } = withHello({ nodes: 2 });
  for (const { host } of world.nodes) host.isDiskFull = true;
  ann.keep("hello", "bad");
  world.follow(ann, "hello");
  expect(ann.status("hello")).toMatchObject({ isRollingOut: true, release: 2 });
  for (const { host } of world.nodes) host.isDiskFull = false;
  world.settle();
  expect(ann.status("hello")).toMatchObject({ release: 1, undone: { release: 2 } });
});

test("a node that is silent for 60 s is skipped", () => {
  const { world, order: [first, second] } = withHello({ nodes: 3 });
  first!.isMute = true;
  second!.keep("hello", "v2");
  const tookMs = world.follow(second!, "hello");
  expect(tookMs).toBeGreaterThan(SILENCE_MS_MAX);
  expect(tookMs).toBeLessThan(SILENCE_MS_MAX + 10 * SECOND);
  expect(words(world).sort()).toEqual(["v1", "v2", "v2"]);
  expect(second!.status("hello").holders.find(({ node }) => node === first!.name)).toMatchObject({
    state: "skipped",
    reason: "it has not reported for 60 s",
  });
});

test("a roll-out goes on and is concluded when its writer dies", () => {
  const { world, order } = withHello({ nodes: 4 });
  order[3]!.keep("hello", "v2");
  world.run(1 * SECOND);
  order[3]!.crash();
  world.settle();
  expect(words(world)).toEqual(["v2", "v2", "v2"]);
  expect(order[0]!.core.plan("hello")!.code.phase).toBe("done");
});

test("a failure after the roll-out is that node's problem, and undoes nothing", () => {
  const { world, ann, order } = withHello({ nodes: 3 });
  const late = order.find((node) => node !== ann)!;
  late.crash();
  ann.keep("hello", "v2");
  world.settle();
  world.isBroken = (sha256, node) => wordOf(sha256) === "v2" && node === late;
  late.start();
  world.run(20 * SECOND);
  expect(words(world)).toEqual(["v2", "v2"]);
  expect(ann.status("hello")).toMatchObject({
    undone: null,
    problems: [`${late.name} fails on release 2: hello@1 failed to start`],
  });
});

test("a node that slept through a roll-out never starts its old release", () => {
  const { world, order: [first, second] } = withHello({ nodes: 3 });
  first!.crash();
  second!.keep("hello", "v2");
  world.settle();
  first!.start();
  world.settle();
  expect(world.starts.filter(({ node }) => node === first!.name).map(({ code }) => code.number)).toEqual([2]);
});

test("a node that starts alone listens for 5 s, and then starts what it has", () => {
  const { world, ann } = withHello({ nodes: 2 });
  for (const node of world.nodes) node.crash();
  ann.start();
  const tookMs = world.until(() => world.starts.length > 0, "a start");
  expect(tookMs).toBeWithin(5 * SECOND, 5.5 * SECOND);
});

test("a rollback goes to all nodes at once under a new number, and five releases are kept", () => {
  const { world, ann } = withHello({ nodes: 3 });
  for (const word of ["v2", "v3", "v4", "v5", "v6"]) {
    ann.keep("hello", word, {}, 0);
    world.follow(ann, "hello");
  }
  expect(ann.status("hello").releases.map(({ number }) => number)).toEqual([6, 5, 4, 3, 2]);
  expect(() => ann.rollback("hello", 1)).toThrow(
    "there is no release 1. The cluster remembers the releases 6, 5, 4, 3, 2.",
  );
  ann.rollback("hello", 3);
  expect(world.follow(ann, "hello")).toBeLessThan(2 * SECOND);
  expect(words(world)).toEqual(["v3", "v3", "v3"]);
  expect(ann.status("hello").releases.map(({ number, again }) => [number, again]).slice(0, 2)).toEqual([[7, 3], [
    6,
    null,
  ]]);
});

test("a deploy in the middle of a roll-out replaces the release on trial, which is no fallback", () => {
  const { world, ann } = withHello({ nodes: 3 });
  ann.keep("hello", "v2");
  world.until(() => world.starts.length === 3, "the second wave");
  ann.keep("hello", "bad");
  world.settle();
  expect(words(world)).toEqual(["v1", "v1", "v1"]);
});

test("a restart replaces every instance once, in waves, and a stop ends all", () => {
  const { world, ann, order } = withHello({ nodes: 3 });
  ann.resize("hello", { restarts: 1 });
  world.follow(ann, "hello");
  world.run(20 * SECOND);
  expect(world.starts.map(({ node }) => node).sort()).toEqual(["ann", "bob", "cid"]);
  expect(world.starts[0]!.node).toBe(order[0]!.name);
  expect(world.starts[1]!.atMs - world.starts[0]!.atMs).toBeGreaterThan(300);
  ann.resize("hello", { isStopped: true });
  world.follow(ann, "hello");
  expect(words(world)).toEqual([]);
  ann.resize("hello", { isStopped: false, restarts: 2 });
  world.follow(ann, "hello");
  expect([words(world), world.starts.length]).toEqual([["v1", "v1", "v1"], 6]);
});

test("a deploy to a stopped service starts the new release only", () => {
  const { world, ann } = withHello({ nodes: 3 });
  ann.resize("hello", { isStopped: true });
  world.settle();
  ann.keep("hello", "v2");
  world.settle();
  expect(world.starts.map(({ code }) => code.number)).toEqual([2, 2, 2]);
});

test("a failed deploy leaves a stopped service stopped, and a sound one starts it for good", () => {
  const { world, ann } = withHello({ nodes: 2 });
  ann.resize("hello", { isStopped: true });
  world.settle();
  ann.keep("hello", "bad");
  world.settle();
  expect([ann.status("hello").isStopped, world.starts.map(({ code }) => code.number)]).toEqual([true, [2]]);
  ann.keep("hello", "v2");
  world.settle();
  expect(ann.changes.resize("hello", ann.changes.sizing("hello", { isStopped: true }))).toHaveLength(1);
  for (let count = 0; count < 6; count++) ann.rollback("hello");
  world.settle();
  expect(words(world)).toEqual(["v2", "v2"]);
});

test("changes of secrets push no code out of the history, and a rollback passes over them", () => {
  const { world, ann } = withHello({ nodes: 1 });
  ann.keep("hello", "v2", {}, 0);
  world.settle();
  for (let count = 0; count < 5; count++) {
    const current = ann.core.plan("hello")!.releases[0]!;
    ann.commit("hello", [ann.changes.release("hello", current, 0, current.number)]);
    world.settle();
  }
  expect(ann.status("hello").releases.map(({ number }) => number)).toEqual([7, 6, 1]);
  expect(ann.changes.earlier("hello", undefined).number).toBe(1);
});
