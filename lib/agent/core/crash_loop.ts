import { MINUTE } from "../../base/mod.ts";

/** So many quick failures in a row are a crash loop: the agent then fails the deploys and calls that wait for the instance. */
export const CRASH_LOOP_FAILURES = 5;
/**
 * A failure is quick when the process had lived for less than this. One that served for longer than that was in order
 * when it started: what ended it is another matter, and the count begins anew.
 */
export const QUICK_FAILURE_MS = 1 * MINUTE;

/** How many quick failures in a row there are, after a process that lived for `livedMs` has failed. */
export function failuresAfter(failures: number, livedMs: number): number {
  return livedMs < QUICK_FAILURE_MS ? failures + 1 : 0;
}

/** Whether so many quick failures in a row are a crash loop. */
export function isCrashLoop(failures: number): boolean {
  return failures >= CRASH_LOOP_FAILURES;
}

/** Whether a failure only repeats what people know: of a crash loop they are told the 5th, the 8th, the 16th and so on. */
export function isRepeatedFailure(failures: number): boolean {
  return failures > CRASH_LOOP_FAILURES && !Number.isInteger(Math.log2(failures));
}
