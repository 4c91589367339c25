import { expect, test } from "bun:test";
import { DAY, HOUR, MINUTE, SECOND } from "../../../base/mod.ts";
import { expiredStates, type ListedState, listedStates, stateAt, stateName } from "./state.ts";

function statesAt(timesMs: number[], releasesAt: (timeMs: number) => number = () => 0): ListedState[] {
  return listedStates(timesMs.map((timeMs, sequence) => {
    return stateName({ generation: 1, sequence, timeMs, releases: String(releasesAt(timeMs)).padStart(8, "0") });
  }));
}

function keptTimes(states: ListedState[]): number[] {
  const ages = Object.fromEntries(states.map(({ name, timeMs }) => [name, states.at(-1)!.timeMs - timeMs]));
  const expired = new Set(expiredStates(states, ages));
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

test("a state that is dated 40 days ahead neither expires nor thins out the last minutes' states", () => {
  const states = statesAt([DAY, DAY + SECOND, DAY + 2 * SECOND, 41 * DAY, 82 * DAY]);
  expect(expiredStates(states, Object.fromEntries(states.map(({ name }) => [name, MINUTE])))).toEqual([]);
});

test.each([
  ["40 days ahead", [100, 102, 1060, 106], { 101: 100, 104: 102, 107: 106, Infinity: 106 }],
  ["two hours ahead", [100, 103, 101], { 100.5: 100, 102: 101, 104: 101 }],
  ["at 1970", [100, 102, 0, 106], { 101: 100, 103: 102, 107: 106 }],
  ["still at 1970", [100, 102, 0], { 101: 100, 103: 102, Infinity: 0 }],
  ["three hours behind", [100, 102, 99], { 101: 100, 103: 99 }],
])("a true time finds its state after a start with the clock %s", (_, hours, expected) => {
  const states = statesAt(hours.map((hour) => hour * HOUR));
  for (const [at, hour] of Object.entries(expected)) {
    expect(stateAt(states, Number(at) * HOUR)?.timeMs).toBe(hour * HOUR);
  }
});

test("an old state stays as long as it was the newest within the last 30 days", () => {
  expect(keptTimes(statesAt([0, 100 * DAY, 200 * DAY, 200 * DAY + SECOND]))).toEqual([
    100 * DAY,
    200 * DAY,
    200 * DAY + SECOND,
  ]);
});
