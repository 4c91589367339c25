import { expect, test } from "bun:test";
import type { StrategyName } from "./strategies/strategy_table.ts";
import { type Listed, subsetOf } from "./subset.ts";
import { SimulatedCaller } from "./testing/simulated_caller.ts";

/** A caller of instances in one zone with these true round trips, and these estimates of them. */
function callerOf(strategy: StrategyName, trueMs: readonly number[], estimatedMs: readonly number[]): SimulatedCaller {
  const caller = new SimulatedCaller(strategy, 0);
  caller.add(trueMs.length, 1).forEach((instance, index) => {
    instance.pingMs = trueMs[index]!;
    instance.takesMs = () => trueMs[index]! + 1;
    instance.estimateTrip(estimatedMs[index]);
  });
  return caller;
}

test("calls go to the instance with the lowest estimate from the first one on", () => {
  expect(callerOf("adaptive", [150, 8, 90], [140, 9, 100]).call(20, 20)).toEqual([0, 20, 0]);
});

test.each(["adaptive", "geographic"] as const)(
  "under %s, a few calls correct estimates that are the wrong way round",
  (name) => {
    const caller = callerOf(name, [150, 8], [8, 150]);
    expect(caller.call(3, 200)[0]).toBeGreaterThan(0);
    expect(caller.call(20, 200)).toEqual([0, 20]);
  },
);

test("an instance with a false low estimate gets calls until it is measured", () => {
  const caller = callerOf("adaptive", [150, 8], [1, 8]);
  expect(caller.call(1, 200)).toEqual([1, 0]);
  caller.call(5, 200);
  expect(caller.call(20, 200)).toEqual([0, 20]);
});

test("an estimate is checked by one ping, and again only when it changes", () => {
  const caller = callerOf("adaptive", [8, 90], [8, 90]);
  const far = caller.instances[1]!;
  caller.call(3, 200);
  far.estimateTrip(90);
  caller.call(2, 200);
  expect(far.pings).toBe(1);
  far.estimateTrip(30);
  caller.call(2, 200);
  expect([far.pings, far.tripMs]).toEqual([2, 90]);
});

test("subsets of 1,000 instances come from the nearest band, and differ between callers", () => {
  const listed = Array.from(
    { length: 1000 },
    (_, index): Listed => ({ id: `s@${index}`, distance: 1, rttMs: 20 + index / 4 }),
  );
  const subsets = (reach: number | undefined) =>
    [1, 2, 3, 4].flatMap((seed) => subsetOf(listed, { seed, size: 16, reach }, () => false).map(({ rttMs }) => rttMs!));
  expect(Math.max(...subsets(1))).toBeLessThan(40);
  expect(new Set(subsets(1)).size).toBeGreaterThan(32);
  // Such a strategy takes no account of distance.
  expect(Math.max(...subsets(undefined))).toBeGreaterThan(200);
});
