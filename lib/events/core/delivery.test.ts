import { expect, test } from "bun:test";
import { MIB, MINUTE, SECOND } from "../../base/mod.ts";
import type { Handling } from "../../schema/mod.ts";
import { retryDelayMs } from "../../schema/mod.ts";
import { jobsFor, KEY_LENGTH_MAX, type NewEvent, ORPHAN_MS, WAITING_EVENTS_MAX, WINDOW } from "./mod.ts";
import { EVENT, SimulatedCluster } from "./testing/simulated_cluster.ts";

/** Node "a" with one running instance of the service "s". */
function oneNode(...handlers: Partial<Handling>[]): SimulatedCluster {
  const world = new SimulatedCluster(1, ["a"]);
  world.deploy(["a"], "s", ...handlers);
  world.start("a/s@1");
  return world;
}

function started(world: SimulatedCluster): number[] {
  return world.attempts.map(({ id }) => world.published.get(id)!.number);
}

test("each handler gets an event once, on one of all its instances", () => {
  const world = new SimulatedCluster(1, ["a", "b"]);
  world.deploy(["a", "b"], "s", {}, { shardBy: "key", only: ["yes"] });
  for (const consumer of ["a/s@1", "b/s@1", "b/s@2"]) world.start(consumer);
  world.pass(SECOND);
  expect(world.publish("a", "yes").handlers).toEqual(["found s.handle", "found s.handle1"]);
  expect(world.publish("b", "no").handlers).toEqual(["found s.handle"]);
  expect(world.publish("b", "yes", "unheard").handlers).toEqual([]);
  world.settle();
  expect(world.attempts).toHaveLength(3);
});

test("a failing event is retried after 1, 2, 4, 8 and 16 s with jitter, and is then dead", () => {
  const world = oneNode({});
  world.behave = () => ({ ms: 0, result: "failed" });
  world.publish("a", "k");
  world.settle();
  expect(world.attempts.map(({ attempt }) => attempt)).toEqual([1, 2, 3, 4, 5, 6]);
  const waits = world.attempts.slice(1).map(({ atMs }, index) => (atMs - world.attempts[index]!.atMs) / 2 ** index);
  for (const wait of waits) expect(wait).toBeWithin(800, 1201);
  expect(new Set(waits).size).toBe(5);
  expect(world.node("a").disk.dead).toMatchObject([{ id: "event-0", attempts: 6, code: "UNKNOWN" }]);
  expect([retryDelayMs(50, 0.999), retryDelayMs(5000, 0)]).toEqual([5 * MINUTE, 4 * MINUTE]);
});

test("a retry keeps its time and its count through a restart of the agent", () => {
  const world = oneNode({ shardBy: "key" });
  world.behave = ({ attempt }) => ({ ms: 0, result: attempt <= 4 ? "failed" : "done" });
  world.publish("a", "k");
  world.pass(9 * SECOND);
  world.crashAgent(world.node("a"));
  world.startAgent(world.node("a"));
  world.settle();
  expect(world.attempts.map(({ attempt }) => attempt)).toEqual([1, 2, 3, 4, 5]);
  expect(world.attempts[4]!.atMs - world.attempts[3]!.atMs).toBeGreaterThan(6 * SECOND);
});

test("a rejected event is dead at once", () => {
  const world = oneNode({});
  world.behave = () => ({ ms: 0, result: "rejected" });
  world.publish("a", "k");
  world.pass(100);
  expect(world.node("a").disk.dead).toMatchObject([{ attempts: 1 }]);
});

test("the event of an instance that dies goes to another one at once", () => {
  const world = oneNode({ shardBy: "key" });
  world.start("a/s@2");
  world.behave = () => ({ ms: SECOND });
  world.publish("a", "k");
  world.pass(100);
  world.stop(world.attempts[0]!.consumer, "kill");
  world.pass(0);
  expect(world.attempts.map(({ attempt }) => attempt)).toEqual([1, 2]);
});

test.each([[0, 3], [1, 4], [1000, 4]])(
  "with %i retries only the event that kills %i instances dies",
  (retries, attempts) => {
    const world = oneNode({ retries });
    world.behave = ({ id }) => (id === "event-0" ? { ms: 10, result: "exit" } : { ms: 50 });
    for (let count = 0; count < 10; count++) world.publish("a", "k");
    world.settle();
    expect(world.node("a").disk.dead).toMatchObject([{ id: "event-0", attempts }]);
    expect(world.done.size).toBe(9);
  },
);

test.each([["key", [0, 2, 0, 1]], ["none", [0, 2, 1, 0]]] as const)(
  "a failing event with order %s",
  (order, wanted) => {
    const world = oneNode({ shardBy: "key", order });
    world.behave = ({ id, attempt }) => ({ ms: 20, result: id === "event-0" && attempt === 1 ? "failed" : "done" });
    for (const key of ["k", "k", "other"]) world.publish("a", key);
    world.settle();
    expect(started(world)).toEqual([...wanted]);
  },
);

test.each([[undefined, WINDOW], [3, 3]])(
  "with maxConcurrency %p an instance has %i events of all nodes",
  (limit, most) => {
    const world = new SimulatedCluster(1, ["a", "b"]);
    world.deploy(["a"], "s", limit === undefined ? {} : { maxConcurrency: limit });
    world.start("a/s@1");
    world.behave = () => ({ ms: MINUTE });
    world.pass(SECOND);
    for (let count = 0; count < 200; count++) world.publish(count % 2 ? "a" : "b", "k");
    world.pass(SECOND);
    expect(world.attempts).toHaveLength(most);
    expect(world.node("b").agent!.core.counts()).toMatchObject([{
      waiting: 100 - most,
      running: most,
      oldestMs: SECOND,
    }]);
  },
);

test("urgent events go first, and waiting makes any event urgent", () => {
  const world = oneNode({ priority: "high" }, { on: "chore", priority: "low" });
  const inReservedSlot = world.publish("a", "k", "chore");
  world.behave = ({ id }) => ({ ms: id === inReservedSlot.id ? 2 * MINUTE : SECOND });
  const flood = () => Array.from({ length: WINDOW - 1 }, () => world.publish("a", "k"));
  flood();
  const chore = world.publish("a", "k", "chore");
  for (let second = 0; second < 65; second++) {
    flood();
    world.pass(SECOND);
  }
  expect(world.attempts.find(({ id }) => id === chore.id)!.atMs).toBeWithin(60 * SECOND, 62 * SECOND);
});

test.each(["a", "b"])("the old backlog of a slow handler does not hold up another handler's events from %s", (node) => {
  const world = new SimulatedCluster(1, ["a", "b"]);
  world.deploy(["a"], "s", {}, { on: "quick" });
  world.start("a/s@1");
  world.behave = ({ handler }) => ({ ms: handler.startsWith("quick") ? 1 : 10 * MINUTE });
  world.pass(SECOND);
  for (let count = 0; count < 200; count++) world.publish(count % 2 ? "a" : "b", "k");
  world.pass(70 * SECOND);
  world.publish(node, "k", "quick");
  world.pass(2 * SECOND);
  expect(world.done.size).toBe(1);
});

test("handlers of one level share the places of an instance", () => {
  const world = oneNode({}, { on: "other" });
  world.behave = () => ({ ms: SECOND });
  for (const event of [EVENT, "other"]) for (let count = 0; count < 200; count++) world.publish("a", "k", event);
  world.pass(1.5 * SECOND);
  expect(world.node("a").agent!.core.counts()).toMatchObject([{ running: WINDOW / 2 }, { running: WINDOW / 2 }]);
});

test("a change of shardBy under a backlog is logged once", () => {
  const world = oneNode({ shardBy: "key" });
  world.behave = () => ({ ms: MINUTE });
  world.publish("a", "k");
  for (const options of [{ shardBy: "key", retries: 1 }, { shardBy: "user" }]) {
    world.pass(2 * SECOND);
    expect(world.log).toEqual([]);
    world.deploy(["a"], "s", options);
  }
  world.settle();
  expect(world.log).toEqual([expect.stringContaining("new events wait for all earlier ones")]);
});

test("a dropped event that waited for a retry frees its key", () => {
  const world = oneNode({ shardBy: "key" });
  world.behave = ({ id }) => ({ ms: 0, result: id === "event-0" ? "failed" : "done" });
  for (let count = 0; count < 3; count++) world.publish("a", "k");
  world.pass(100);
  const { agent, disk } = world.node("a");
  expect(["event-1", "event-0", "event-0"].map((id) => agent!.core.tracker.drop(id).length)).toEqual([1, 1, 0]);
  for (const id of ["event-0", "event-1"]) world.done.add(`found s.handle ${id}`);
  world.settle();
  expect([started(world), disk.dead]).toEqual([[0, 2], []]);
});

test("publishing fails, retryably, while 100,000 events or 1 GiB wait", () => {
  const fill = (payload: Uint8Array): number => {
    const { core } = new SimulatedCluster(1, ["a"]).node("a").agent!;
    const jobs: NewEvent["jobs"] = [{ handler: "found s.handle", key: null, keyRule: "" }];
    let count = 0;
    const add = () => core.tracker.add({ id: `${count}`, publishedAtMs: 0, payload, jobs, isRevived: false }, () => {});
    expect(() => {
      for (; count <= WAITING_EVENTS_MAX; count++) add();
    }).toThrow(expect.objectContaining({ code: "RESOURCE_EXHAUSTED", retryable: true }));
    return count;
  };
  expect([fill(new Uint8Array(1)), fill(new Uint8Array(MIB))]).toEqual([100_000, 1024]);
});

test("a repeated id is one event while the first waits", () => {
  const world = oneNode({});
  world.behave = () => ({ ms: SECOND });
  const { id } = world.publish("a", "k");
  const answers: unknown[] = [];
  for (const waitMs of [0, 100]) {
    world.pass(waitMs);
    world.node("a").agent!.publish(EVENT, id, {}, (error) => answers.push(error));
    expect(answers).toHaveLength(waitMs === 0 ? 0 : 2);
  }
  world.settle();
  expect([answers, started(world)]).toEqual([[undefined, undefined], [0]]);
});

test("a disk that stays full refuses events, and they do not run", () => {
  const world = oneNode({ shardBy: "key" });
  const states = [true, true, false].map((isFull) => {
    world.node("a").disk.isFull = isFull;
    const one = world.publish("a", "k");
    world.pass(100);
    return one.state;
  });
  expect([states, started(world)]).toEqual([["refused", "refused", "acknowledged"], [2]]);
});

test("an unwritten event counts as queued only after a write that has succeeded", () => {
  const world = oneNode({});
  const node = world.node("a");
  const queued = [false, true, false, false].map((isFull) => {
    node.disk.isFull = isFull;
    const handlers = node.agent!.core.tracker.queuedHandlers(world.publish("a", "k").id);
    world.pass(100);
    return handlers;
  });
  expect(queued).toEqual([[], ["found s.handle"], [], ["found s.handle"]]);
});

test("an unwritten event with a key does not count as queued", () => {
  const world = oneNode({}, { shardBy: "key" });
  world.publish("a", "k");
  world.pass(100);
  expect(world.node("a").agent!.core.tracker.queuedHandlers(world.publish("a", "k").id)).toEqual([]);
});

test("a sleeping service is woken on one node, and events wait for a node that is down", () => {
  const world = new SimulatedCluster(1, ["a", "b", "c"]);
  world.deploy(["b", "c"], "s", {});
  world.pass(SECOND);
  world.nodes.forEach((node) => world.crashAgent(node));
  world.startAgent(world.node("a"));
  world.publish("a", "k");
  world.pass(10 * MINUTE);
  world.startAgent(world.node("c"));
  world.settle();
  expect([world.log, world.done.size]).toEqual([["c: wakes s"], 1]);
});

test("a handler gets nothing from before its deploy, and its events are dead a minute after its removal", () => {
  const world = oneNode({ shardBy: "key" });
  world.behave = () => ({ ms: 2 * SECOND });
  world.publish("a", "k");
  world.publish("a", "k");
  world.pass(SECOND);
  world.deploy(["a"], "late", {});
  world.node("a").services.delete("s");
  world.declare(world.node("a"));
  world.pass(ORPHAN_MS - SECOND);
  expect(world.node("a").disk.dead).toEqual([]);
  world.settle();
  expect([started(world), world.node("a").disk.dead]).toMatchObject([[0], [{ id: "event-1", code: "NOT_FOUND" }]]);
});

test("a node without events has no timer", () => {
  const world = oneNode({});
  expect(world.node("a").agent!.core.nextDueMs).toBe(Infinity);
  world.publish("a", "k");
  world.pass(2 * MINUTE);
  expect([world.done.size, world.node("a").agent!.core.nextDueMs]).toEqual([1, Infinity]);
});

test("long keys are cut, and still differ", () => {
  const { registry } = oneNode({ shardBy: "key" }).node("a").agent!;
  const keys = ["a", "b"].map((end) =>
    jobsFor(registry, EVENT, () => ({ key: `x${"😀".repeat(500)}${end}` }))[0]!.key!
  );
  expect(keys[0]).not.toBe(keys[1]);
  for (const key of keys) expect(key.length <= KEY_LENGTH_MAX && key.isWellFormed()).toBe(true);
});

test("only the first waiting event of each free key is demand", () => {
  const world = oneNode({ shardBy: "key", maxConcurrency: 1 });
  world.behave = () => ({ ms: MINUTE, result: "done" });
  for (const key of "aaabbbccc") world.publish("a", key);
  world.pass(SECOND);
  expect(world.node("a").agent!.core.demand()).toMatchObject([{ handler: "found s.handle", events: 2 }]);
});
