import { afterEach, beforeEach, expect, jest, test } from "bun:test";
import { HOUR, SECOND } from "../../base/mod.ts";
import { EXCUSED_ATTEMPTS_MAX, MachineStalls } from "./machine_stalls.ts";

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

/** Whether the failure after each attempt is excused. A letter is a second: idle, busy or starved. "z" is a sleep. */
function verdictsOf(...attempts: string[]): boolean[] {
  let [nowMs, cpuMs, state] = [0, 0, ""];
  const stalls = new MachineStalls({
    bootMs: () => nowMs,
    pidsOf: () => state === "" ? [] : [101],
    isWorking: () => state !== "i",
    treeCpuMs: () => cpuMs,
    onLost: () => {},
  });
  return attempts.map((attempt) => {
    stalls.watch("hello");
    for (state of attempt) {
      nowMs += state === "z" ? HOUR : SECOND;
      cpuMs += state === "b" ? 300 : 20;
      if (state !== "z") jest.advanceTimersByTime(SECOND);
    }
    stalls.onFailure("hello");
    state = "";
    jest.advanceTimersByTime(SECOND);
    return stalls.isExcused("hello");
  });
}

test.each([
  ["a quick crash on a starved machine", "ss"],
  ["a start that waits for ever", "i".repeat(30)],
  ["a busy loop", "b".repeat(30)],
  ["a failure long after a sleep", `z${"i".repeat(60)}`],
])("%s is the release's fault", (_, attempt) => expect(verdictsOf(attempt)).toEqual([false]));

test.each([
  ["on waking", "bz"],
  ["soon after a sleep", "bziiiii"],
  ["of a starved process", "ssisssis"],
])("a failure %s is the machine's fault, and the next attempt is judged by itself", (_, attempt) => {
  expect(verdictsOf(attempt, "b")).toEqual([true, false]);
});

test("a release whose every attempt stalls is blamed in the end", () => {
  expect(verdictsOf(..."z".repeat(EXCUSED_ATTEMPTS_MAX + 1)).indexOf(false)).toBe(EXCUSED_ATTEMPTS_MAX);
});
