import { expect, jest, spyOn, test } from "bun:test";
import { HOUR, MINUTE, SECOND } from "../../base/mod.ts";
import { OUT_MS_MAX } from "../proxy_protocol/mod.ts";
import {
  BLOCKED_MS_MAX,
  BROKEN_AFTER_MS,
  BUSY_MS_MAX,
  type HealthCheck,
  HealthState,
  type Reprieve,
  StartErrors,
} from "./health_checks.ts";

test("two failures in a row take an instance out, and one passed check brings it back", () => {
  const state = new HealthState();
  const changes = ["500", undefined, "500", "500", "500", undefined].map((problem) => state.record(problem, 0));
  expect(changes).toEqual(["nothing", "nothing", "nothing", "out", "nothing", "back"]);
  expect(state.problem).toBeUndefined();
});

test("an instance is given up by the time since it was last taken out", () => {
  const state = new HealthState();
  for (const problem of ["500", "500", undefined]) state.record(problem, 0);
  for (const problem of ["500", "500"]) state.record(problem, OUT_MS_MAX);
  expect(state.record("500", 2 * OUT_MS_MAX - 1)).toBe("nothing");
  expect(state.record("500", 2 * OUT_MS_MAX)).toBe("given up");
});

test("an instance that is busy with a request gets more time", () => {
  const state = new HealthState();
  for (const problem of ["late", "late"]) state.record(problem, 0, true);
  expect(state.record("late", BUSY_MS_MAX - 1, true)).toBe("nothing");
  expect(state.record("late", BUSY_MS_MAX - 1, false)).toBe("nothing");
  expect(state.record("late", BUSY_MS_MAX, true)).toBe("given up");
});

test("checks that time out while a used service is away take an instance out only after the time of a failover", async () => {
  using cleanup = new DisposableStack();
  jest.useFakeTimers();
  cleanup.defer(() => jest.useRealTimers());
  using _timeout = spyOn(AbortSignal, "timeout").mockReturnValue(AbortSignal.abort());
  const state = new HealthState();
  async function timeoutsUntilOut(isAway: boolean): Promise<number> {
    state.record(undefined, performance.now());
    for (let count = 1;; count++) {
      const usedServiceFault = async () => isAway ? "unreachable" as const : undefined;
      const change = state.next(async () => "late", { isOver: () => false, usedServiceFault });
      jest.advanceTimersByTime(BLOCKED_MS_MAX / 3);
      if (await change === "out") return count;
    }
  }
  expect([await timeoutsUntilOut(true), await timeoutsUntilOut(false), await timeoutsUntilOut(true)]).toEqual([
    5,
    2,
    5,
  ]);
});

test.each(
  [
    [500, "unreachable", 360],
    [500, "unhealthy", 5],
    [undefined, "unreachable", 5],
  ] as const,
)(
  "checks with status %p while a used service is %s lead to a restart after %d minutes",
  async (status, fault, minutes) => {
    using cleanup = new DisposableStack();
    jest.useFakeTimers();
    cleanup.defer(() => jest.useRealTimers());
    const check: HealthCheck = async (_signal, onStatus) => {
      onStatus?.(status);
      return "failed";
    };
    const state = new HealthState();
    const changes: string[] = [];
    for (let minute = 0; minute < 400; minute++) {
      const change = state.next(check, { isOver: () => false, usedServiceFault: async () => fault });
      jest.advanceTimersByTime(MINUTE);
      changes.push(await change);
    }
    expect(changes.indexOf("given up") - changes.indexOf("out")).toBe(minutes);
  },
);

test("a hung instance has only the usual time left once its used service is back", () => {
  const state = new HealthState();
  const backAtMs = 3 * OUT_MS_MAX;
  for (const nowMs of [0, 0, backAtMs]) state.record("late", nowMs, true);
  expect(state.record("late", backAtMs + OUT_MS_MAX - 1)).toBe("nothing");
  expect(state.record("late", backAtMs + OUT_MS_MAX)).toBe("given up");
});

test.each([
  [[undefined, 500, 500, 500], true],
  [[undefined, 404, 404, 404], true],
  [[undefined, undefined, 500, 500], false],
  [[500, 500, undefined, 500], false],
  [[503, 503, 503, 503], false],
])("a start that answers %j is broken: %p", (statuses, isBroken) => {
  const errors = new StartErrors();
  expect(statuses.some((status, index) => errors.record(status, index * BROKEN_AFTER_MS / 2))).toBe(isBroken);
});

test.each([[[404], false], [[404, 200], true], [[503, 200], false]])(
  "a start with %j had errors: %p",
  (statuses, hasAny) => {
    const errors = new StartErrors();
    for (const status of statuses) errors.record(status, 0);
    expect(errors.hasAny).toBe(hasAny);
  },
);

/** Fails a check each second, and returns how long the instance lasts, up to a day. */
function lastingMs(reprieveAt: (nowMs: number) => Reprieve | undefined): number {
  const state = new HealthState();
  state.record("failed", 0);
  let nowMs = 0;
  while (nowMs < 24 * HOUR && state.record("failed", nowMs, false, reprieveAt(nowMs)) !== "given up") nowMs += SECOND;
  return nowMs;
}

test("maintenance has no limit, and another failure after it has the usual time", () => {
  expect(lastingMs(() => "maintenance")).toBe(24 * HOUR);
  expect(lastingMs((nowMs) => nowMs <= 7 * HOUR ? "maintenance" : undefined)).toBe(7 * HOUR + OUT_MS_MAX);
});

test("a command spares a failing instance for an hour, and its end leaves the usual time", () => {
  expect(lastingMs(() => "exec")).toBe(HOUR);
  expect(lastingMs((nowMs) => nowMs <= 10 * MINUTE ? "exec" : undefined)).toBe(10 * MINUTE + OUT_MS_MAX);
});
