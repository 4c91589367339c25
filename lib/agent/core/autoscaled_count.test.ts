import { expect, test } from "bun:test";
import { EXTENDED_DRAIN_MS_MAX } from "./drain_extension.ts";
import type { ScalingAdvice } from "./service_spec.ts";
import { active, candidate, CoreHarness } from "./testing/core_harness.ts";

function advise(harness: CoreHarness, count: number, more: Partial<ScalingAdvice> = {}): string[] {
  return harness.did(harness.core.advise("hello", { count, least: 0, latenciesMs: new Map(), ...more }, harness.now));
}

function threeUp(): CoreHarness {
  const harness = new CoreHarness();
  harness.spec({ isScaled: true, idleMs: 1000 });
  expect(advise(harness, 3)).toEqual(["spawn 2", "spawn 3"]);
  harness.up(1, 2, 3);
  return harness;
}

function pidOf(harness: CoreHarness, number: number): number {
  return harness.core.instances().find(({ id }) => id.number === number)!.pid!;
}

test("the slowest instance ends first", () => {
  expect(advise(threeUp(), 2, { latenciesMs: new Map([[1, 9], [2, 40], [3, 8]]) })).toEqual(["drain 2"]);
});

test("an instance without calls ends before a slower one with a call", () => {
  const harness = threeUp();
  harness.core.onHeartbeat(
    harness.id(2),
    pidOf(harness, 2),
    { inFlight: 1, calls: 1, errors: 0, eventLoopLagMs: 0 },
    harness.now,
  );
  expect(advise(harness, 2, { latenciesMs: new Map([[2, 40]]) })).toEqual(["drain 3"]);
});

test("a surplus instance gets more time for its calls, but not for ever, and not after a stop", () => {
  const harness = threeUp();
  const ask = (number: number, laterMs = 0, isScaledAway = false) =>
    harness.core.prolongDrain(harness.id(number), pidOf(harness, number), isScaledAway, harness.now + laterMs) !==
      "refused";
  advise(harness, 0);
  harness.wait(8000);
  expect([ask(3), ask(3, EXTENDED_DRAIN_MS_MAX)]).toEqual([true, false]);
  expect(harness.wait(8000).toSorted()).toEqual(["kill 1", "kill 2"]);
  harness.spec({ stopped: true });
  expect([ask(3), ask(3, 0, true)]).toEqual([false, true]);
});

test("a fixed number replaces the autoscaler's, and ignores it from then on", () => {
  const harness = threeUp();
  expect(harness.spec({ isScaled: false })).toEqual(["drain 3", "drain 2"]);
  expect(advise(harness, 5)).toEqual([]);
});

test("a new release comes up with the number that the load has led to", () => {
  const harness = threeUp();
  expect(harness.spec({ replicas: 2, releases: [active(1), candidate(2)] })).toEqual(["spawn 4", "spawn 5", "spawn 6"]);
  expect(harness.core.scaling("hello", harness.now)).toMatchObject({ target: 3, isChanging: true });
});

test("a new agent keeps the instances that it finds", () => {
  const harness = new CoreHarness();
  for (const number of [1, 2, 3]) {
    harness.core.adopt({ id: harness.id(number), release: 1, species: "s", pid: 100 + number }, 0);
  }
  expect(harness.spec({ isScaled: true })).toEqual([]);
  expect(harness.core.scaling("hello", 0)?.target).toBe(3);
});

test("idleness ends instances only when all are idle and the autoscaler sees no work", () => {
  const harness = threeUp();
  harness.wait(1000);
  expect([harness.beat(1), harness.beat(2)]).toEqual([[], []]);
  advise(harness, 3, { least: 3 });
  expect(harness.beat(3)).toEqual([]);
  advise(harness, 3);
  expect(harness.beat(3)).toHaveLength(3);
});

test("one crash is no crash loop, two quick ones are", () => {
  const harness = threeUp();
  const crash = (): boolean | undefined => {
    harness.exit(1);
    harness.wait(1000);
    harness.up(1);
    return harness.core.scaling("hello", harness.now)?.isCrashLooping;
  };
  expect([crash(), crash()]).toEqual([false, true]);
  expect(harness.core.scaling("hello", harness.now + 60_000)?.isCrashLooping).toBe(false);
});

test("a release that the load has grown keeps its instances while one with a fixed number is on trial", () => {
  expect(threeUp().spec({ isScaled: false, replicas: 1, releases: [active(1), candidate(2)] })).toEqual(["spawn 4"]);
});
