import { afterEach, beforeEach, expect, jest, test } from "bun:test";
import { MINUTE, SECOND } from "../../base/mod.ts";
import { eachAtTime, eachOnSteadyClock } from "../../base/testing/mod.ts";
import { RetryTimer } from "./retry_timer.ts";

// Fake timers may replace `Date`, so they come before the clocks.
beforeEach(() => void jest.useFakeTimers());
const timeOfDay = eachAtTime(0);
const steady = eachOnSteadyClock();
afterEach(() => void jest.useRealTimers());

function pass(seconds: number): void {
  for (let second = 0; second < seconds; second++) {
    timeOfDay.nowMs += SECOND;
    steady.nowMs += SECOND;
    jest.advanceTimersByTime(SECOND);
  }
}

test("what has failed is tried again at least every 10 s, until it succeeds", () => {
  const attempts: number[] = [];
  const retryTimer = new RetryTimer(() => {
    attempts.push(steady.nowMs / SECOND);
    retryTimer.later();
  });
  pass(20);
  expect(attempts).toEqual([]);
  retryTimer.later();
  pass(40);
  expect(attempts).toEqual([22, 26, 34, 44, 54]);
  retryTimer.stop();
  pass(10 * MINUTE / SECOND);
  expect(attempts).toHaveLength(5);
});

test("it is tried within seconds when the clock is set", () => {
  let attempts = 0;
  const retryTimer = new RetryTimer(() => void attempts++);
  retryTimer.later();
  pass(15);
  attempts = 0;
  timeOfDay.nowMs += 50 * 365 * 24 * 60 * MINUTE;
  pass(2);
  expect(attempts).toBe(1);
  pass(4);
  expect(attempts).toBe(1);
  retryTimer.stop();
});
