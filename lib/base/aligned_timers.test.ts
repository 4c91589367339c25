import { afterEach, expect, jest, test } from "bun:test";
import { alignedDelayMs, repeatAligned } from "./aligned_timers.ts";

afterEach(() => void jest.useRealTimers());

test.each([[3000, 1000], [3001, 999], [3900, 100]])("at %d ms the next full second is %d ms away", (nowMs, delayMs) => {
  expect(alignedDelayMs(1000, nowMs)).toBe(delayMs);
});

test("a timer that has fired a little early is not set for the same multiple again", () => {
  expect(alignedDelayMs(1000, 3999)).toBe(1001);
});

test("jobs that begin at different times run together, until their signal aborts", () => {
  jest.useFakeTimers();
  jest.advanceTimersByTime(alignedDelayMs(1000));
  const ending = new AbortController();
  const runs: number[][] = [[], []];
  for (const times of runs) {
    repeatAligned(1000, ending.signal, () => times.push(Math.round(performance.now() / 10)));
    jest.advanceTimersByTime(300);
  }
  jest.advanceTimersByTime(3000);
  ending.abort();
  jest.advanceTimersByTime(3000);
  expect(runs[0]).toHaveLength(3);
  expect(runs[1]).toEqual(runs[0]);
  expect(jest.getTimerCount()).toBe(0);
});
