import { afterEach, beforeEach, expect, jest, test } from "bun:test";
import { HOUR, SECOND } from "../../base/mod.ts";
import { EXCUSED_ATTEMPTS_MAX, MachineStalls } from "./machine_stalls.ts";

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

/** The CPU time in a second in which a process is idle, busy, on a loaded machine, or starved. */
const CPU_MS: Record<string, number> = { i: 0, b: 300, l: 50, s: 10 };

/** Runs attempts that fail, and tells which are excused. A letter is a second of `CPU_MS`, and "z" is a sleep. */
function run(attempts: string[], pauseMs = SECOND): { verdicts: boolean[]; lostMs: number } {
  let nowMs = 0;
  let cpuMs = 0;
  let lostMs = 0;
  let state = "";
  const stalls = new MachineStalls({
    bootMs: () => nowMs,
    pidsOf: () => state === "" ? [] : [101],
    isWorking: () => state !== "i",
    treeCpuMs: () => cpuMs,
    onLost: (_, ms) => lostMs += ms,
  });
  const verdicts = attempts.map((attempt) => {
    stalls.watch("hello");
    for (state of attempt) {
      nowMs += state === "z" ? HOUR : SECOND;
      cpuMs += CPU_MS[state] ?? 0;
      if (state !== "z") jest.advanceTimersByTime(SECOND);
    }
    stalls.onFailure("hello");
    state = "";
    jest.advanceTimersByTime(pauseMs);
    return stalls.isExcused("hello");
  });
  return { verdicts, lostMs };
}

test.each([
  ["a quick crash on a starved machine", "ss"],
  ["a start that waits for ever", "i".repeat(30)],
  ["a busy loop", "b".repeat(30)],
  ["a crash or a busy loop on a loaded machine", "l".repeat(30)],
  ["a start that polls for ever on a loaded machine", "si".repeat(15)],
  ["a failure long after a sleep", `z${"i".repeat(60)}`],
])("%s is the release's fault", (_, attempt) => expect(run([attempt]).verdicts).toEqual([false]));

test.each([
  ["on waking", "bz"],
  ["soon after a sleep", "bziiiii"],
  ["of a starved process", "ssssisssss"],
])("a failure %s is the machine's fault, and the next attempt is judged by itself", (_, attempt) => {
  expect(run([attempt, "b"]).verdicts).toEqual([true, false]);
});

test.each([SECOND, 0])("a release that always stalls is blamed for good, with %d ms between attempts", (pauseMs) => {
  const { verdicts } = run([..."z".repeat(EXCUSED_ATTEMPTS_MAX + 2)], pauseMs);
  expect(verdicts.slice(EXCUSED_ATTEMPTS_MAX - 1)).toEqual([true, false, false]);
});

test("a slow start gets back only the time that it lacks", () => {
  expect(run(["l".repeat(11)]).lostMs).toBe(8 * SECOND);
});
