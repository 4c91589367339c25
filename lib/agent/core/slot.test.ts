import { expect, test } from "bun:test";
import { DEFAULTS } from "./core_options.ts";
import { Slot } from "./slot.ts";
import { StepContext } from "./step_context.ts";

test("what a process has answered is counted from its own beginning, when the one before ended while it was compared", () => {
  const slot = new Slot({ service: "hello", number: 1 }, 1, 0);
  const begin = (pid: number) => {
    slot.spawn(false, 0);
    slot.begin(pid, 0);
    slot.serve("", 0);
  };
  begin(100);
  slot.onPingAnswered({ calls: 1000, errors: 10 }, 0);
  slot.observe();
  slot.onPingAnswered({ calls: 1005, errors: 11 }, 0);
  expect(slot.observed()).toEqual({ calls: 5, errors: 1 });
  slot.fail("exited with code 1", new StepContext(0, DEFAULTS, () => 0));
  begin(101);
  slot.onPingAnswered({ calls: 7, errors: 2 }, 0);
  expect(slot.observed()).toEqual({ calls: 7, errors: 2 });
});

test.each([[29_000, 1], [12_000, 2], [100, 5]])(
  "a program whose starts fail after %d ms is given up with attempt %d, within its time for one start",
  (startMs, attempts) => {
    const timeouts = { startTimeoutMs: 30_000, drainTimeoutMs: 8000, boundsAllAttempts: true };
    const slot = new Slot({ service: "hello", number: 1 }, 1, 0, timeouts);
    while (slot.complaint === undefined) {
      slot.spawn(false, slot.startAt);
      slot.fail("exited with code 1", new StepContext(slot.startAt + startMs, DEFAULTS, () => 0));
    }
    expect(slot.failures).toBe(attempts);
    expect(slot.since).toBeLessThan(timeouts.startTimeoutMs);
  },
);
