import { expect, test } from "bun:test";
import { DAY, HOUR, MINUTE, SECOND } from "../../base/mod.ts";
import { forEachSeed, Random } from "../../base/sim/mod.ts";
import { seedCount, SOAK_LIMIT_MS } from "../../base/testing/mod.ts";
import { nextOccurrenceMs } from "../../schema/mod.ts";
import { type RunResult, ScheduleCore } from "./mod.ts";
import { SimulatedSchedule } from "./testing/simulated_schedule.ts";

const START_MS = Date.UTC(2027, 0, 1, 12);
/** Each but the first is at a time that its zone skips or repeats. */
const RULES = [
  { cron: "@daily", timeZone: "UTC" },
  { cron: "30 2 * * *", timeZone: "Europe/Berlin" },
  { cron: "30 1 * * *", timeZone: "America/New_York" },
  { cron: "15 2 * * *", timeZone: "Australia/Lord_Howe" },
  { cron: "0 0 * * *", timeZone: "America/Santiago" },
];

/** Plays a year. `expected` has the occurrences but those that an outage of all nodes has left behind a later one. */
function playYear(
  rule: (typeof RULES)[number],
  hasStore: boolean,
  random: Random,
): { finished: RunResult[]; expected: number[] } {
  const known = new Map<number, number>();
  const next = (afterMs: number): number =>
    known.get(afterMs) ?? known.set(afterMs, nextOccurrenceMs(rule, afterMs)).get(afterMs)!;
  const schedule = { handler: "shop.report", rule: rule.cron, next, sinceMs: START_MS, timeoutMs: 30 * SECOND };
  const cluster = new SimulatedSchedule(schedule, hasStore, random);
  const { timeline, nodes, finished } = cluster;
  const during = (fromMs: number, forMs: number, set: (isOn: boolean) => void): void => {
    for (const [atMs, isOn] of [[fromMs, true], [fromMs + forMs, false]] as const) {
      timeline.after(atMs - START_MS, () => (set(isOn), cluster.wakeAll()));
    }
  };
  const switchOff = (node: (typeof nodes)[number], fromMs: number, forMs: number): void =>
    during(fromMs, forMs, (isOff) => node.core = isOff ? undefined : new ScheduleCore(node.name, timeline.now));
  const expected: number[] = [];
  for (let atMs = next(START_MS); atMs < START_MS + 365 * DAY; atMs = next(atMs)) {
    // Faults gather around the runs.
    const near = (): number => atMs + random.integer(-10 * SECOND, 30 * SECOND);
    const length = (): number => random.integer(1, random.pick([10 * SECOND, 2 * MINUTE, 10 * HOUR]));
    if (random.withProbability(0.02)) {
      const fromMs = atMs - HOUR;
      for (let missed = random.integer(0, 3); missed > 0; missed--) atMs = next(atMs);
      for (const node of nodes) switchOff(node, fromMs, atMs - fromMs + length());
    } else {
      for (const node of nodes) {
        if (random.withProbability(0.2)) switchOff(node, near(), length());
        if (random.withProbability(0.2)) during(near(), length(), (isCut) => node.isCut = isCut);
      }
      const node = random.pick(nodes);
      const errorMs = random.pick([0, 0, 20 * SECOND, -HOUR, 3 * HOUR, 900 * DAY, -START_MS]);
      during(near() - MINUTE, length(), (isWrong) => node.clockErrorMs = isWrong ? errorMs : 0);
    }
    expected.push(atMs);
  }
  timeline.runUntil(expected.at(-1)! + 12 * HOUR);
  return { finished, expected };
}

function testYears(title: string, hasStore: boolean, check: (year: ReturnType<typeof playYear>) => void): void {
  test(title, () => {
    forEachSeed({ file: import.meta.path, test: title, count: seedCount(1, 4, 100) }, (seed) => {
      const random = new Random(seed);
      for (const rule of RULES) check(playYear(rule, hasStore, random));
    });
  }, SOAK_LIMIT_MS);
}

testYears("with the store, each occurrence of a year runs once", true, ({ finished, expected }) => {
  expect(finished.map(({ atMs }) => atMs)).toEqual(expected);
});

testYears("without the store, none is skipped and repeats share an id", false, ({ finished, expected }) => {
  const byTime = Map.groupBy(finished, ({ atMs }) => atMs);
  expect(expected.filter((atMs) => !byTime.has(atMs))).toEqual([]);
  expect(new Set(finished.map(({ id }) => id)).size).toBe(byTime.size);
  expect(finished.length).toBeLessThan(2 * expected.length);
});

test.each(RULES)("$cron has one occurrence on each day of a year in $timeZone", (rule) => {
  const { format } = new Intl.DateTimeFormat("sv", { timeZone: rule.timeZone });
  let atMs = START_MS;
  const daysMs = Array.from({ length: 365 }, () => Date.parse(format(atMs = nextOccurrenceMs(rule, atMs))));
  expect(daysMs).toEqual(daysMs.map((_, index) => daysMs[0]! + index * DAY));
});
