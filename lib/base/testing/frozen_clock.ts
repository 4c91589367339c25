import { afterEach, beforeEach, spyOn } from "bun:test";

/** A clock of this process that only the test moves. */
export interface FrozenClock {
  nowMs: number;
}

/** Holds the time of day (`Date.now`) in each test of a file; it is `startMs` when a test begins. */
export function eachAtTime(startMs: number): FrozenClock {
  return eachWith(Date, startMs);
}

/** Holds the monotonic clock (`performance.now`) in each test of a file; it is 0 when a test begins. */
export function eachOnSteadyClock(): FrozenClock {
  return eachWith(performance, 0);
}

function eachWith(source: { now(): number }, startMs: number): FrozenClock {
  const clock = { nowMs: startMs };
  let restore: () => void;
  beforeEach(() => {
    clock.nowMs = startMs;
    const spy = spyOn(source, "now").mockImplementation(() => clock.nowMs);
    restore = () => spy.mockRestore();
  });
  afterEach(() => restore());
  return clock;
}
