import { expect, test } from "bun:test";
import { holdsWithin, HOUR, Notifier, pollWithin, retryWithin } from "./mod.ts";
import { eachOnSteadyClock, settled } from "./testing/mod.ts";

const clock = eachOnSteadyClock();
const FAST = { intervalMs: 1 };

test("a wait without time still asks once", async () => {
  expect([await holdsWithin(0, () => true), await holdsWithin(0, () => false)]).toEqual([true, false]);
});

test("a poll returns the first final value, or the value at the deadline", async () => {
  const read = (): number => clock.nowMs += 10;
  expect(await pollWithin(Infinity, read, (value) => value >= 30, FAST)).toBe(30);
  expect(await pollWithin(25, read, () => false, FAST)).toBe(60);
});

test("a signal ends the pause, and nothing more is asked", async () => {
  const stopping = new AbortController();
  let reads = 0;
  const last = pollWithin(Infinity, () => ++reads, () => false, { intervalMs: HOUR, signal: stopping.signal });
  await settled();
  stopping.abort();
  expect(await last).toBe(1);
});

test("a wait on a notifier asks once for each change, also for a change during the question", async () => {
  const changed = new Notifier();
  let reads = 0;
  const last = pollWithin(Infinity, () => Promise.resolve(++reads), (value) => value === 3, { changed });
  changed.notify();
  await settled();
  expect([reads, changed.waiting]).toEqual([2, 1]);
  changed.notify();
  expect(await last).toBe(3);
});

test("a retry ends with the result, a lasting error, or the error at the deadline", async () => {
  const attempt = (): Promise<string> => {
    if (++clock.nowMs < 7) throw new Error(`attempt ${clock.nowMs}`);
    return Promise.resolve("done");
  };
  await expect(retryWithin(Infinity, attempt, () => false, FAST)).rejects.toThrow("attempt 1");
  await expect(retryWithin(3, attempt, () => true, FAST)).rejects.toThrow("attempt 4");
  expect(await retryWithin(Infinity, attempt, () => true, FAST)).toBe("done");
});
