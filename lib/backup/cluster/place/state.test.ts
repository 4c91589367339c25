import { expect, test } from "bun:test";
import { DAY, MINUTE, SECOND } from "../../../base/mod.ts";
import { expiredStates, type ListedState, listedStates, stateName } from "./state.ts";

function statesAt(timesMs: number[], releasesAt: (timeMs: number) => number = () => 0): ListedState[] {
  return listedStates(timesMs.map((timeMs, sequence) => {
    return stateName({ generation: 1, sequence, timeMs, releases: String(releasesAt(timeMs)).padStart(8, "0") });
  }));
}

function keptTimes(states: ListedState[]): number[] {
  const expired = new Set(expiredStates(states));
  return states.filter((state) => !expired.has(state)).map(({ timeMs }) => timeMs);
}

test("a later generation is newer, whatever the clocks say, and other objects are ignored", () => {
  const names = [
    "states/2-5-1000-00000000",
    "states/1-10-9000-00000000",
    "states/1-9-8000-00000000",
    "states/1-1-1.tmp",
  ];
  expect(listedStates(names).map(({ timeMs }) => timeMs)).toEqual([8000, 9000, 1000]);
});

test("a state every minute for 40 days is thinned out, and keeps the first of each release", () => {
  const times = Array.from({ length: 40 * DAY / MINUTE }, (_, index) => index * MINUTE);
  const deployMs = 20 * DAY + 7 * MINUTE;
  const kept = keptTimes(statesAt(times, (timeMs) => Number(timeMs >= deployMs)));
  expect(kept.length).toBeLessThan(100);
  expect(kept).toEqual(expect.arrayContaining([deployMs, ...times.slice(-10)]));
  expect(kept[0]).toBeGreaterThan(9 * DAY);
  expect(kept[0]).toBeLessThanOrEqual(times.at(-1)! - 30 * DAY);
});

test("an old state stays as long as it was the newest within the last 30 days", () => {
  expect(keptTimes(statesAt([0, 100 * DAY, 200 * DAY, 200 * DAY + SECOND]))).toEqual([
    100 * DAY,
    200 * DAY,
    200 * DAY + SECOND,
  ]);
});
