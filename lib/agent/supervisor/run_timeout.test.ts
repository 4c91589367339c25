import { afterEach, beforeEach, expect, jest, test } from "bun:test";
import { MINUTE, SECOND } from "../../base/mod.ts";
import { setRunTimeout } from "./run_timeout.ts";

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

test.each([
  ["waits", 1, { isWorking: false, starvedMs: Infinity }],
  ["is busy", 1, { isWorking: true, starvedMs: 0 }],
  ["starves for 2 minutes", 3, { isWorking: true, starvedMs: 2 * MINUTE }],
  ["starves for ever", 5, { isWorking: true, starvedMs: Infinity }],
])("for a process that %s, a timeout of a minute takes %d", (_, minutes, { isWorking, starvedMs }) => {
  let nowMs = 0;
  let isOver = false;
  const machine = { bootMs: () => nowMs, isWorking: () => isWorking, treeCpuMs: () => Math.max(0, nowMs - starvedMs) };
  using _timeout = setRunTimeout(machine, 101, MINUTE, () => isOver = true);
  while (!isOver && nowMs < 10 * MINUTE) {
    nowMs += SECOND;
    jest.advanceTimersByTime(SECOND);
  }
  expect(nowMs / MINUTE).toBeCloseTo(minutes, 1);
});
