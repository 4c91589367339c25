import { expect, test } from "bun:test";
import { MINUTE, SECOND } from "../../base/mod.ts";
import { LongCalls } from "./long_calls.ts";

/** Asks until the answer comes from a new sample. */
async function isBusyAt(calls: LongCalls, nowMs: number): Promise<boolean> {
  for (let samples = 0; samples < 2; samples++) {
    calls.isBusy("shop", nowMs);
    await new Promise(setImmediate);
  }
  return calls.isBusy("shop", nowMs);
}

test("a service is busy during a long call, but not with short ones", async () => {
  let longestMs = 0;
  const calls = new LongCalls(async () => longestMs);
  const answers = [];
  for (longestMs of [SECOND, 5 * SECOND, 0]) answers.push(await isBusyAt(calls, 0));
  expect(answers).toEqual([false, true, false]);
});

test("an instance that never answers is busy for 15 minutes, and again after the next failover", async () => {
  const calls = new LongCalls(() => Promise.reject(new Error("no answer")));
  for (let minute = 0; minute < 17; minute++) expect(await isBusyAt(calls, minute * MINUTE)).toBe(minute < 15);
  expect(await isBusyAt(calls, 60 * MINUTE)).toBe(true);
});
