/**
 * Timers that fire at the multiples of their period, so that the periodic jobs of a process share their wake-ups. At rest a
 * wake-up costs more than most of these jobs do. Each process counts from its own start, so processes do not wake together.
 */
import { MS } from "./unit_constants.ts";

/** A timer may fire this much too early. This tolerance keeps a job from running twice in one period. */
const EARLY_MS_MAX = 2 * MS;

/** The time until the next multiple of `periodMs`. */
export function alignedDelayMs(periodMs: number, nowMs: number = performance.now()): number {
  return periodMs + EARLY_MS_MAX - (nowMs + EARLY_MS_MAX) % periodMs;
}

/** Calls `job` at each multiple of `periodMs` until `signal` aborts. The timer does not keep the process alive. */
export function repeatAligned(periodMs: number, signal: AbortSignal, job: () => void): void {
  setTimeout(() => {
    if (signal.aborted) return;
    repeatAligned(periodMs, signal, job);
    job();
  }, alignedDelayMs(periodMs)).unref();
}
