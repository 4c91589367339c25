import { afterEach, beforeEach, expect, jest, test } from "bun:test";
import { MINUTE, SECOND } from "../../base/mod.ts";
import { eachAtTime, eachOnSteadyClock } from "../../base/testing/mod.ts";
import { Comeback } from "./retry_timer.ts";

const timeOfDay = eachAtTime(0);
const steady = eachOnSteadyClock();
beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

function pass(seconds: number): void {
  for (let second = 0; second < seconds; second++) {
    timeOfDay.nowMs += SECOND;
    steady.nowMs += SECOND;
    jest.advanceTimersByTime(SECOND);
  }
}

test("what has failed is tried again ever less often, until it succeeds", () => {
  const attempts: number[] = [];
  const comeback = new Comeback(() => {
    attempts.push(steady.nowMs / SECOND);
    comeback.later();
  });
  pass(20);
  expect(attempts).toEqual([]);
  comeback.later();
  pass(80);
  expect(attempts).toEqual([30, 50, 90]);
  comeback.stop();
  pass(10 * MINUTE / SECOND);
  expect(attempts).toHaveLength(3);
});

test("it is tried within seconds when the clock is set", () => {
  let attempts = 0;
  const comeback = new Comeback(() => void attempts++);
  comeback.later();
  pass(3);
  timeOfDay.nowMs += 50 * 365 * 24 * 60 * MINUTE;
  pass(2);
  expect(attempts).toBe(1);
  pass(4);
  expect(attempts).toBe(1);
  comeback.stop();
});
