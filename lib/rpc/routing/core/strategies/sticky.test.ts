import { expect, test } from "bun:test";
import { MS } from "../../../../base/mod.ts";
import { SimulatedCaller } from "../testing/simulated_caller.ts";
import type { StrategyName } from "./strategy_table.ts";
import { PICKS_PER_CHECK } from "./sticky.ts";

const CALL_MS = 0.002 * MS;
const EVERY_MS = 0.003 * MS;

/** A caller that has been making quick calls to three instances, one right after the other. */
function inALoop(strategy: StrategyName = "adaptive", seed = 1): SimulatedCaller {
  const caller = new SimulatedCaller(strategy, 3, seed);
  for (const instance of caller.instances) instance.takesMs = () => CALL_MS;
  caller.call(2 * PICKS_PER_CHECK + 1, EVERY_MS);
  return caller;
}

/** The index of the instance that gets the next call. */
const next = (caller: SimulatedCaller): number => caller.call(1, EVERY_MS).indexOf(1);

test("a loop of quick calls stays with one instance", () => {
  expect(inALoop().call(5_000, EVERY_MS).toSorted()).toEqual([0, 0, 5_000]);
});

test("a loop returns to its instance after a pause", () => {
  const caller = inALoop();
  const index = next(caller);
  for (let pause = 0; pause < 10; pause++) {
    caller.call(1, 500);
    caller.call(2 * PICKS_PER_CHECK, EVERY_MS);
    expect(next(caller)).toBe(index);
  }
});

test("a strategy that was asked for does not stay", () => {
  expect(inALoop("round-robin").call(3_000, EVERY_MS)).toEqual([1_000, 1_000, 1_000]);
});

test.each([
  ["have pauses between them", CALL_MS, 1],
  ["are slow", 1, 1.001],
  ["overlap", 4 * CALL_MS, CALL_MS],
])("calls that %s are spread", (_, takesMs, everyMs) => {
  const caller = inALoop();
  for (const instance of caller.instances) instance.takesMs = () => takesMs;
  caller.call(100, everyMs);
  expect(Math.min(...caller.call(3_000, everyMs))).toBeGreaterThan(800);
});

test("calls to other machines are spread", () => {
  const caller = new SimulatedCaller("adaptive", 0);
  for (const instance of caller.add(3, 1)) instance.takesMs = () => CALL_MS;
  expect(Math.min(...caller.call(6_000, EVERY_MS))).toBeGreaterThan(1_500);
});

test.each<[string, (caller: SimulatedCaller, index: number) => void]>([
  ["fails", ({ instances }, index) => instances[index]!.outcome = () => "failed"],
  ["hangs", ({ instances }, index) => instances[index]!.takesMs = () => Infinity],
  ["has calls of others", ({ instances }, index) => instances[index]!.says = (own, ms) => [own + 2, ms]],
  ["drains", ({ balancer, instances, nowMs }, index) => balancer.update(instances.toSpliced(index, 1), [], nowMs)],
])("a loop leaves an instance that %s", (_, change) => {
  const caller = inALoop();
  const index = next(caller);
  change(caller, index);
  expect(caller.call(500, EVERY_MS)[index]).toBeLessThan(10);
});

test("loops that begin together stay with different instances", () => {
  const chosen = Array.from({ length: 30 }, (_, seed) => next(inALoop("adaptive", seed + 1)));
  const counts = [0, 1, 2].map((index) => chosen.filter((one) => one === index).length);
  expect(Math.min(...counts)).toBeGreaterThan(4);
});

test("loops do not all stay with the one instance that was awake", () => {
  const chosen = Array.from({ length: 30 }, (_, seed) => {
    const caller = new SimulatedCaller("adaptive", 3, seed + 1);
    for (const instance of caller.instances) instance.takesMs = () => CALL_MS;
    for (const asleep of caller.instances.slice(1)) for (let call = 0; call < 8; call++) asleep.measure(2 * MS, 0);
    caller.call(2 * PICKS_PER_CHECK + 100, EVERY_MS);
    return next(caller);
  });
  expect(chosen.filter((index) => index === 0).length).toBeLessThan(18);
});

test("a loop gives a slow instance next to no calls", () => {
  const caller = inALoop();
  caller.instances[0]!.takesMs = () => 1;
  for (const quick of caller.instances.slice(1)) quick.takesMs = () => 0.04;
  expect(caller.call(50_000, 0.041)[0]).toBeLessThan(250);
});

test("a loop leaves an instance at which it waits for other loops", () => {
  const caller = inALoop();
  const crowded = next(caller);
  caller.instances[crowded]!.takesMs = () => 0.08;
  expect(caller.call(200_000, 0.081)[crowded]).toBeLessThan(150_000);
});
