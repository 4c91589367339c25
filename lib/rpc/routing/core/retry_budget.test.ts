import { expect, test } from "bun:test";
import { RETRY_TOKENS_MAX, RetryBudget } from "./retry_budget.ts";

/** How many retries are allowed when every call wants two, for a minute. */
function allowed(callsPerSecond: number): number {
  const budget = new RetryBudget();
  let retries = 0;
  for (let calls = 1; calls <= 60 * callsPerSecond; calls++) {
    for (const _ of [1, 2]) if (budget.take(calls, 1000 * calls / callsPerSecond)) retries++;
  }
  return retries;
}

test("retries add a fifth of the calls, or ten a second if that is more", () => {
  expect(allowed(1_000)).toBeWithin(11_900, 12_001);
  expect(allowed(50)).toBeWithin(590, 611);
  expect(allowed(20)).toBeWithin(590, 611);
  expect(allowed(2)).toBe(240);
});

test("a long good time saves up no more than the bucket holds, and a clock that goes back adds nothing", () => {
  const budget = new RetryBudget();
  const burst = (nowMs: number) => Array.from({ length: 1_000 }, () => budget.take(1e9, nowMs)).filter(Boolean).length;
  expect([burst(1e9), burst(0)]).toEqual([RETRY_TOKENS_MAX, 0]);
});
