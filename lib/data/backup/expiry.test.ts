import { expect, test } from "bun:test";
import { DAY, HOUR, MINUTE } from "../../base/mod.ts";
import { forEachFixedSeed } from "../../base/testing/mod.ts";
import type { Random } from "../../base/sim/mod.ts";
import { type Dated, expiredOf, NOTED_WITHIN_MS } from "./expiry.ts";

const KEEP_MS = 7 * DAY;
const THINNING = [{ fromAgeMs: 10 * MINUTE, periodMs: HOUR }, { fromAgeMs: 2 * DAY, periodMs: DAY }];

/** A history whose writers' clock is, with that probability for each entry, set to any date or to that of the last boot. */
function historyOf(random: Random, jumpShare: number): Dated[] {
  let timeMs = 20_000 * DAY;
  let runMs = 0;
  return Array.from({ length: random.integer(1, 60) }, () => {
    const stepMs = random.integer(1, random.pick([MINUTE, HOUR, 3 * DAY]));
    const wrongMs = random.pick([0, timeMs + 40 * DAY, timeMs - 40 * DAY, random.integer(0, 40_000) * DAY]);
    timeMs = random.withProbability(jumpShare) ? wrongMs : timeMs + stepMs;
    runMs += stepMs;
    return { timeMs, runMs };
  }).map((entry) => ({ timeMs: entry.timeMs, ageMs: runMs - entry.runMs }));
}

test("with right clocks, exactly what ended before the kept time expires", () =>
  forEachFixedSeed(300, (random) => {
    const history = historyOf(random, 0);
    const limitMs = history.at(-1)!.timeMs - KEEP_MS;
    const ended = history.filter((_, index) => (history[index + 1]?.timeMs ?? Infinity) <= limitMs);
    expect(expiredOf(history, KEEP_MS)).toEqual(ended);
  }));

test("whatever the dates, nothing expires early, and nothing more than an hour late", () =>
  forEachFixedSeed(300, (random) => {
    const history = historyOf(random, random.pick([0.05, 0.5, 1]));
    const expired = expiredOf(history, KEEP_MS);
    for (const [index, entry] of history.entries()) {
      const endedMs = history[index + 1]?.ageMs ?? 0;
      if (expired.includes(entry)) expect(endedMs).toBeGreaterThanOrEqual(KEEP_MS);
      else expect(endedMs).toBeLessThan(KEEP_MS + NOTED_WITHIN_MS);
    }
  }));

test("whatever the dates, thinning drops only what lasted about as briefly as its age allows", () =>
  forEachFixedSeed(300, (random) => {
    const history = historyOf(random, random.pick([0, 0.5, 1]));
    for (const entry of expiredOf(history, Infinity, THINNING)) {
      expect(entry.ageMs).toBeGreaterThanOrEqual(10 * MINUTE);
      const lastedMs = entry.ageMs - history[history.indexOf(entry) + 1]!.ageMs;
      expect(lastedMs).toBeLessThanOrEqual((entry.ageMs < 2 * DAY ? HOUR : DAY) + NOTED_WITHIN_MS);
    }
  }));

test("nothing expires while nothing new is written", () => {
  const history = [0, 1, 2].map((day) => ({ timeMs: day * DAY, ageMs: (100 - day) * DAY }));
  expect(expiredOf(history, KEEP_MS)).toEqual([]);
});
