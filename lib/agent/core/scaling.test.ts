import { expect, test } from "bun:test";
import { LINGER_MS_MAX } from "./lingering.ts";
import type { ScalingAdvice } from "./spec.ts";
import { active, candidate, Stage } from "./testing/stage.ts";

function advise(stage: Stage, count: number, more: Partial<ScalingAdvice> = {}): string[] {
  return stage.did(stage.core.advise("hello", { count, least: 0, latenciesMs: new Map(), ...more }, stage.now));
}

function threeUp(): Stage {
  const stage = new Stage();
  stage.spec({ isScaled: true, idleMs: 1000 });
  expect(advise(stage, 3)).toEqual(["spawn 2", "spawn 3"]);
  stage.up(1, 2, 3);
  return stage;
}

function pidOf(stage: Stage, number: number): number {
  return stage.core.instances().find(({ id }) => id.number === number)!.pid!;
}

test("the slowest instance ends first", () => {
  expect(advise(threeUp(), 2, { latenciesMs: new Map([[1, 9], [2, 40], [3, 8]]) })).toEqual(["drain 2"]);
});

test("an instance without calls ends before a slower one with a call", () => {
  const stage = threeUp();
  stage.core.onHeartbeat(
    stage.id(2),
    pidOf(stage, 2),
    { inFlight: 1, calls: 1, errors: 0, eventLoopLagMs: 0 },
    stage.now,
  );
  expect(advise(stage, 2, { latenciesMs: new Map([[2, 40]]) })).toEqual(["drain 3"]);
});

test("a surplus instance gets more time for its calls, but not for ever, and not after a stop", () => {
  const stage = threeUp();
  const ask = (number: number, laterMs = 0, isScaledAway = false) =>
    stage.core.prolongDrain(stage.id(number), pidOf(stage, number), isScaledAway, stage.now + laterMs) !== "refused";
  advise(stage, 0);
  stage.wait(8000);
  expect([ask(3), ask(3, LINGER_MS_MAX)]).toEqual([true, false]);
  expect(stage.wait(8000).toSorted()).toEqual(["kill 1", "kill 2"]);
  stage.spec({ stopped: true });
  expect([ask(3), ask(3, 0, true)]).toEqual([false, true]);
});

test("a fixed number replaces the autoscaler's, and ignores it from then on", () => {
  const stage = threeUp();
  expect(stage.spec({ isScaled: false })).toEqual(["drain 3", "drain 2"]);
  expect(advise(stage, 5)).toEqual([]);
});

test("a new release comes up with the number that the load has led to", () => {
  const stage = threeUp();
  expect(stage.spec({ replicas: 2, releases: [active(1), candidate(2)] })).toEqual(["spawn 4", "spawn 5", "spawn 6"]);
  expect(stage.core.scaling("hello", stage.now)).toMatchObject({ target: 3, isChanging: true });
});

test("a new agent keeps the instances that it finds", () => {
  const stage = new Stage();
  for (const number of [1, 2, 3]) {
    stage.core.adopt({ id: stage.id(number), release: 1, species: "s", pid: 100 + number }, 0);
  }
  expect(stage.spec({ isScaled: true })).toEqual([]);
  expect(stage.core.scaling("hello", 0)?.target).toBe(3);
});

test("idleness ends instances only when all are idle and the autoscaler sees no work", () => {
  const stage = threeUp();
  stage.wait(1000);
  expect([stage.beat(1), stage.beat(2)]).toEqual([[], []]);
  advise(stage, 3, { least: 3 });
  expect(stage.beat(3)).toEqual([]);
  advise(stage, 3);
  expect(stage.beat(3)).toHaveLength(3);
});

test("one crash is no crash loop, two quick ones are", () => {
  const stage = threeUp();
  const crash = (): boolean | undefined => {
    stage.exit(1);
    stage.wait(1000);
    stage.up(1);
    return stage.core.scaling("hello", stage.now)?.isCrashLooping;
  };
  expect([crash(), crash()]).toEqual([false, true]);
  expect(stage.core.scaling("hello", stage.now + 60_000)?.isCrashLooping).toBe(false);
});
