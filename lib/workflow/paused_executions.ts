import { MIB, MINUTE } from "../base/mod.ts";
import type { Execution } from "./execution.ts";

/** A run with fewer steps is replayed within about a millisecond, so it takes no memory while it waits. */
export const KEPT_STEPS_MIN = 50;
/** The replay of the longest run takes less than a hundredth of this time. */
export const KEPT_MS = 1 * MINUTE;
/** No execution is added to those that hold this much. */
export const KEPT_BYTES_MAX = 32 * MIB;
/** The memory of a step without its outcome, roughly. */
const STEP_BYTES = 400;

interface Kept {
  readonly execution: Execution;
  readonly bytes: number;
  readonly untilMs: number;
}

/**
 * The executions of long runs that have paused recently. Without them, a loop would replay all earlier rounds after each
 * sleep, at a cost that grows with the square of its rounds. Losing one is harmless, since the journal has its run.
 */
export class PausedExecutions {
  /** By the id of the run, the oldest first. */
  readonly #kept = new Map<number, Kept>();
  #bytes = 0;

  /** The time at which `expire` has something to drop, or Infinity. */
  get expiresAtMs(): number {
    return this.#kept.values().next().value?.untilMs ?? Infinity;
  }

  /** Keeps an execution if it is long and there is room. Runs that take turns would evict each other, so none is evicted. */
  offer(execution: Execution, nowMs: number): void {
    const { run, stepCount, outcomesLength } = execution;
    if (stepCount < KEPT_STEPS_MIN || this.#bytes >= KEPT_BYTES_MAX) return;
    // The function holds a decoded copy of its arguments and results.
    const bytes = stepCount * STEP_BYTES + 2 * (run.args.length + outcomesLength);
    this.#kept.set(run.id, { execution, bytes, untilMs: nowMs + KEPT_MS });
    this.#bytes += bytes;
  }

  /** Removes the execution of a run, and returns it. */
  take(id: number): Execution | undefined {
    const kept = this.#kept.get(id);
    this.#kept.delete(id);
    this.#bytes -= kept?.bytes ?? 0;
    return kept?.execution;
  }

  /** Drops the executions that have waited for `KEPT_MS`. */
  expire(nowMs: number): void {
    for (const [id, { untilMs }] of this.#kept) {
      if (untilMs > nowMs) return;
      this.take(id);
    }
  }

  clear(): void {
    this.expire(Infinity);
  }
}
