import { expect, test } from "bun:test";
import { eachAtTime, eachOnSteadyClock } from "../../base/testing/mod.ts";
import { ClockJumpDetector, JUMP_MS_MIN } from "./clock_jump_detector.ts";

const wall = eachAtTime(1_000_000);
const steady = eachOnSteadyClock();

test("a machine that slept, or whose clock was set, is noticed once; time that passes is not", () => {
  const clock = new ClockJumpDetector();
  for (const passed of [1, 5000, 3_600_000]) {
    wall.nowMs += passed;
    steady.nowMs += passed;
    expect(clock.check()).toBe(0);
  }
  wall.nowMs += 2 * 3_600_000;
  expect(clock.check()).toBe(2 * 3_600_000);
  expect(clock.check()).toBe(0);
  wall.nowMs -= JUMP_MS_MIN;
  expect(clock.check()).toBe(-JUMP_MS_MIN);
  wall.nowMs += JUMP_MS_MIN - 1;
  expect(clock.check()).toBe(0);
});
