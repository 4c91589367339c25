import { expect, test } from "bun:test";
import { DAY, HOUR, MINUTE } from "../../base/mod.ts";
import {
  agreedWallMs,
  DROPPED,
  type Schedule,
  ScheduleCore,
  type ScheduleRecord,
  type ScheduleView,
  SPANS_MAX,
  withRun,
} from "./mod.ts";

const START_MS = Date.UTC(2027, 0, 1);

function every(periodMs: number, sinceMs = START_MS): Schedule {
  const next = (afterMs: number): number => (Math.floor(afterMs / periodMs) + 1) * periodMs;
  return { handler: "shop.report", rule: String(periodMs), next, sinceMs, timeoutMs: MINUTE };
}

function viewAt(minutes: number): ScheduleView {
  return {
    wallMs: START_MS + minutes * MINUTE,
    steadyMs: minutes * MINUTE,
    hosts: ["a", "b"],
    live: ["a", "b", "c"],
    isMember: () => true,
  };
}

/** The minutes of the runs of a lone node whose clock shows these minutes. */
function runsAt(...clock: number[]): number[] {
  const core = new ScheduleCore("a", 0);
  let record: ScheduleRecord | undefined;
  return clock.flatMap((minutes) => {
    record = core.review(record && { ...record, runs: [] }, every(MINUTE), [], viewAt(minutes));
    expect(record?.covered.length ?? 0).toBeLessThanOrEqual(SPANS_MAX);
    return record?.runs.map(({ atMs }) => (atMs - START_MS) / MINUTE) ?? [];
  });
}

test("one missed run is made up, also after a boot in 1970", () => {
  expect(runsAt(0.9, 1, 1.5, -START_MS / MINUTE, 5000.5, 4999.9, 5000.6, 5001)).toEqual([1, 5000, 5001]);
  const outages = Array.from({ length: 2 * SPANS_MAX }, (_, index) => 10 * (index + 1));
  expect(runsAt(...outages)).toEqual(outages);
});

test("a clock that jumps ahead and comes back neither silences the schedule nor repeats a run", () => {
  expect(runsAt(1, 500_000, 2, 5, 3, 4, 5, 6, 1, 2, 7)).toEqual([1, 500_000, 2, 5, 3, 4, 6, 7]);
});

test("a changed expression has missed nothing", () => {
  const core = new ScheduleCore("a", 0);
  const daily = core.review(undefined, every(DAY), [], viewAt(0));
  expect(core.review(daily, every(HOUR, START_MS + 90 * MINUTE), [], viewAt(90))!.runs).toEqual([]);
});

test("the run of a silent node holds up the next until its timeout, and is free once the node is removed", () => {
  const a = new ScheduleCore("a", 0);
  const b = new ScheduleCore("b", 0);
  const schedule = every(MINUTE);
  const claimed = a.review(undefined, schedule, [], viewAt(1))!;
  const { id } = claimed.runs[0]!;
  const started = a.admit(claimed, id, []) as ScheduleRecord;
  expect([b.admit(started, id, []), b.review(started, schedule, [], viewAt(2))]).toEqual(["wait", started]);
  // While the node answers, its handler may be slow.
  expect(b.review(started, schedule, [], viewAt(4))).toEqual(started);
  const later = b.review(started, schedule, [], { ...viewAt(4), live: ["b"] })!;
  expect(later.runs).toMatchObject([{ id, isLost: true }, { publisher: "b" }]);
  const removed = b.review(later, schedule, [], { ...viewAt(4), isMember: () => false })!;
  expect(b.admit(removed, id, [])).toMatchObject({ runs: [{ id, runner: "b" }, {}] });
});

test("a live node without the service stays the publisher of its run, and watches it", () => {
  const a = new ScheduleCore("a", 0);
  const c = new ScheduleCore("c", 0);
  const schedule = every(DAY);
  const record = withRun(a.review(undefined, schedule, [], viewAt(0))!, { id: "x", atMs: START_MS, publisher: "c" });
  expect(a.review(record, schedule, [], viewAt(1))).toEqual(record);
  expect(c.reviewAtMs(record, schedule, viewAt(1))).toBe(0);
  expect(a.review(record, schedule, [], { ...viewAt(1), live: ["a"] })!.runs).toMatchObject([{ publisher: "a" }]);
});

test("the runner ends a failed run in one step, and a drop replaces its error", () => {
  const a = new ScheduleCore("a", 0);
  const schedule = every(MINUTE);
  const claimed = a.review(undefined, schedule, [], viewAt(1))!;
  const { id, atMs } = claimed.runs[0]!;
  const started = a.admit(claimed, id, []) as ScheduleRecord;
  expect(a.review(started, schedule, [], { ...viewAt(1), hasSurvivor: true })).toEqual(started);
  const failed = a.review(started, schedule, [{ id, atMs, error: "no" }], viewAt(1));
  expect(failed).toMatchObject({ runs: [], last: { error: "no" } });
  expect(a.review(failed, schedule, [{ id, atMs, error: DROPPED }], viewAt(1))!.last!.error).toBe(DROPPED);
});

test("a clock before the last run does not count, unless most clocks are there", () => {
  const record = new ScheduleCore("a", 0).review(undefined, every(MINUTE), [], viewAt(1));
  const rightMs = START_MS + HOUR;
  const oldMs = START_MS - 7 * DAY;
  const agreed = (ownMs: number, ...othersMs: number[]): number => agreedWallMs(ownMs, othersMs, record, 0);
  expect([agreed(rightMs, oldMs), agreed(oldMs, rightMs)]).toEqual([rightMs, 0]);
  expect([agreed(rightMs + DAY, rightMs), agreed(rightMs, oldMs, oldMs)]).toEqual([rightMs, oldMs]);
});

test("a clock that steps back before a run or a deploy makes up nothing older", () => {
  const core = new ScheduleCore("a", 0);
  const daily = core.review(undefined, every(DAY), [], viewAt(0));
  const hourly = every(HOUR, START_MS + 90 * MINUTE);
  const changed = core.review(daily, hourly, [], viewAt(90));
  expect(core.review(changed, hourly, [], viewAt(88))!.runs).toEqual([]);
  const madeUp = { ...core.review(changed, hourly, [], viewAt(601))!, runs: [] };
  expect(core.review(madeUp, hourly, [], viewAt(590))!.runs).toEqual([]);
});
