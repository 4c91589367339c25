import { expect, test } from "bun:test";
import { SPILL_MS } from "../balancer.ts";
import { SLOW_START_MS } from "../tracked_instance.ts";
import { SimulatedCaller } from "../testing/simulated_caller.ts";
import { hashText } from "../../../../base/mod.ts";
import { strategyNamed } from "./strategy_table.ts";
import { LOAD_BOUND_MIN, LOAD_FACTOR } from "./consistent_hash.ts";

/** An instance that does one call at a time, each in `workMs`. */
const oneAtATime = (workMs: number) => (inFlight: number): number => workMs * (inFlight + 1);

test("round-robin gives each instance exactly its turn", () => {
  expect(new SimulatedCaller("round-robin", 3).call(300)).toEqual([100, 100, 100]);
});

test("weighted gives calls by weight, evenly spaced", () => {
  const caller = new SimulatedCaller("weighted", 0);
  for (const weight of [5, 1, 2]) caller.add(1, 0, { weight });
  for (let round = 0; round < 20; round++) expect(caller.call(8)).toEqual([5, 1, 2]);
});

test("weighted follows a weight that has grown at once", () => {
  const caller = new SimulatedCaller("weighted", 1);
  const [light] = caller.add(1, 0, { weight: 0.001 });
  caller.call(10, 100);
  light!.describe({ weight: 1 }, caller.nowMs);
  expect(caller.call(10, 100)).toEqual([5, 5]);
});

test("least-connections heeds weights while instances are idle", () => {
  const caller = new SimulatedCaller("least-connections", 1);
  caller.add(1, 0, { weight: 3 });
  expect(caller.call(2_000)[0]).toBeWithin(400, 600);
});

test("least-connections gives an instance that keeps calls longer fewer of them", () => {
  const caller = new SimulatedCaller("least-connections", 2);
  caller.instances[0]!.takesMs = () => 50;
  expect(caller.call(2_000)[0]).toBeLessThan(100);
});

test.each([
  ["calls of other callers", (caller: SimulatedCaller) => caller.instances[0]!.says = (own, ms) => [own + 20, ms]],
  ["CPU", (caller: SimulatedCaller) => caller.instances[0]!.describe({ cpu: 0.9 }, 0)],
  ["memory", (caller: SimulatedCaller) => caller.instances[0]!.describe({ memory: 0.9 }, 0)],
])("least-loaded avoids an instance that reports much of %s", (_, burden) => {
  const caller = new SimulatedCaller("least-loaded", 3);
  burden(caller);
  expect(caller.call(1_000)[0]).toBeLessThan(10);
});

test("fastest leaves an instance at its first slow answer, and tries it again later", () => {
  const caller = new SimulatedCaller("fastest", 3);
  caller.call(300);
  caller.instances[0]!.takesMs = () => 20;
  expect(caller.call(2_000)[0]).toBeLessThan(5);
  caller.instances[0]!.takesMs = () => 1;
  expect(caller.call(6_000, 20)[0]).toBeGreaterThan(5);
});

test("geographic keeps calls in the zone, spills what it has no headroom for, and comes back", () => {
  const caller = new SimulatedCaller("geographic", 0);
  for (const distance of [1, 2, 3] as const) caller.add(1, distance)[0]!.takesMs = oneAtATime(5);
  expect(caller.call(200, 10)).toEqual([200, 0, 0]);
  // A third more than one instance can do.
  const [zone, region, rest] = caller.call(4_000, 3.75);
  expect([zone! > 2_000, region! > 500, rest]).toEqual([true, true, 0]);
  caller.call(200, SPILL_MS / 100);
  expect(caller.call(200, 10)).toEqual([200, 0, 0]);
});

test("geographic does not spill into overload", () => {
  const caller = new SimulatedCaller("geographic", 0);
  caller.add(1, 1)[0]!.takesMs = oneAtATime(5);
  const [far] = caller.add(1, 2);
  far!.measure(5, 0);
  far!.says = (own) => [own + 500, 2_500];
  caller.call(20, 10);
  expect(caller.call(1_000, 3)[1]).toBeLessThan(10);
});

test("consistent-hash keeps a key on its instance, and moves only the keys of one that goes", () => {
  const { balancer, instances } = new SimulatedCaller("consistent-hash", 10);
  const owners = () => Array.from({ length: 2_000 }, (_, key) => balancer.pick(0, hashText(`user ${key}`))!.id);
  const before = owners();
  balancer.update(instances.slice(1).reverse(), [], 0);
  expect(owners().map((id, key) => id === before[key])).toEqual(before.map((id) => id !== "s@0"));
});

test("consistent-hash bounds the load of a key that everybody wants", () => {
  const { balancer, instances } = new SimulatedCaller("consistent-hash", 10);
  const place = (count: number): number => {
    for (let call = 0; call < count; call++) balancer.begin(balancer.pick(0, hashText("hot"))!, 0);
    return Math.max(...instances.map(({ inFlight }) => inFlight));
  };
  expect(place(LOAD_BOUND_MIN)).toBe(LOAD_BOUND_MIN);
  expect(place(1_000 - LOAD_BOUND_MIN)).toBeLessThanOrEqual(Math.ceil(LOAD_FACTOR * 100));
});

test("adaptive gives an instance that is ten times slower under a hundredth of the calls", () => {
  for (const everyMs of [20, 2, 0.2]) {
    const caller = new SimulatedCaller("adaptive", 2);
    caller.instances.forEach((instance, index) => instance.takesMs = () => index === 0 ? 50 : 5);
    caller.call(500, everyMs);
    expect(caller.call(10_000, everyMs)[0], `a call every ${everyMs} ms`).toBeLessThan(100);
  }
});

test("adaptive loads instances by what they can do when one cannot do it all", () => {
  const caller = new SimulatedCaller("adaptive", 3);
  caller.instances.forEach((instance, index) => instance.takesMs = oneAtATime([1, 2, 4][index]!));
  const [fast, middle, slow] = caller.call(20_000, 0.7);
  expect([fast! > middle!, middle! > slow!]).toEqual([true, true]);
  expect(Math.max(...caller.instances.map(({ inFlight }) => inFlight))).toBeLessThan(40);
});

test.each([["is", 200, 200], ["has become", 10, 80]])(
  "adaptive leaves a near instance that %s slow, also with few calls",
  (_, firstMs, laterMs) => {
    const caller = new SimulatedCaller("adaptive", 1);
    caller.add(1, 1)[0]!.takesMs = () => 20;
    caller.instances[0]!.takesMs = () => caller.nowMs < 10_000 ? firstMs : laterMs;
    caller.call(80, 250);
    expect(caller.call(200, 250)[0]).toBeLessThan(10);
  },
);

test("adaptive stays on its machine while that is fast enough", () => {
  const caller = new SimulatedCaller("adaptive", 1);
  caller.add(1, 1);
  caller.instances[0]!.takesMs = () => 20;
  expect(caller.call(1_000, 30)).toEqual([1_000, 0]);
});

test("adaptive gives an instance that has stalled a few calls at most", () => {
  const caller = new SimulatedCaller("adaptive", 3);
  caller.call(5_000, 0.2);
  caller.instances[0]!.takesMs = () => Infinity;
  expect(caller.call(20_000, 0.2)[0]).toBeLessThanOrEqual(5);
});

test("adaptive believes its own measurements more than an instance that lies about its load", () => {
  const caller = new SimulatedCaller("adaptive", 3);
  for (const instance of caller.instances) instance.says = (own, ms) => [own + 3, ms];
  Object.assign(caller.instances[0]!, { takesMs: () => 40, says: () => [0, 0] });
  expect(caller.call(5_000)[0]).toBeLessThan(50);
});

test("adaptive avoids an instance that other callers keep busy", () => {
  const caller = new SimulatedCaller("adaptive", 8);
  caller.instances[0]!.says = (own) => [own + 30, 10];
  expect(caller.call(8_000)[0]).toBeLessThan(100);
});

test("adaptive is not put off by one slow call", () => {
  const caller = new SimulatedCaller("adaptive", 3);
  let calls = 0;
  caller.instances[0]!.takesMs = () => ++calls === 50 ? 100 : 1;
  caller.call(300);
  expect(caller.call(900)[0]).toBeGreaterThan(100);
});

test("adaptive gives equally fast instances calls by their weights", () => {
  const caller = new SimulatedCaller("adaptive", 1);
  caller.add(1, 0, { weight: 2 });
  const [light, heavy] = caller.call(3_000);
  expect(heavy! / light!).toBeWithin(1.5, 2.5);
});

test.each(["adaptive", "weighted"] as const)(
  "%s gives a new instance few calls at first, and its share after a while",
  (name) => {
    const caller = new SimulatedCaller(name, 3);
    caller.call(300);
    caller.add(1, 0, { uptimeMs: 0 });
    expect(caller.call(400)[3]).toBeWithin(1, 40);
    caller.call(100, SLOW_START_MS / 100);
    expect(caller.call(400)[3]).toBeWithin(80, 120);
  },
);

test("a strategy's name is found in other spellings", () => {
  expect(["Round Robin", "round_robin", "RoundRobin", "robin"].map(strategyNamed))
    .toEqual(["round-robin", "round-robin", "round-robin", undefined]);
});
