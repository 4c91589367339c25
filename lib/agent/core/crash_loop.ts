import { MINUTE } from "../../base/mod.ts";

/**
 * The number of consecutive quick failures that make a crash loop. The agent then fails the deploys and calls that wait
 * for the instance.
 */
export const CRASH_LOOP_FAILURES = 5;
/**
 * A failure is quick if the process lived for less than this. A later failure is not a start-up problem, and resets the
 * count.
 */
export const QUICK_FAILURE_MS = 1 * MINUTE;

/** How many quick failures in a row there are, after a process that lived for `livedMs` has failed. */
export function failuresAfter(failures: number, livedMs: number): number {
  return livedMs < QUICK_FAILURE_MS ? failures + 1 : 0;
}

/** Whether `failures` consecutive quick failures make a crash loop. */
export function isCrashLoop(failures: number): boolean {
  return failures >= CRASH_LOOP_FAILURES;
}

/**
 * Whether a failure is a repeat that need not be reported. A crash loop reports the 5th, 8th, 16th failure and so on.
 */
export function isRepeatedFailure(failures: number): boolean {
  return failures > CRASH_LOOP_FAILURES && !Number.isInteger(Math.log2(failures));
}
