import { MS, SECOND } from "../../base/mod.ts";
import type { DeadlineQueue, Timed } from "./deadline_queue.ts";

/** Calls with at least this timeout get their deadline lazily, from a `DeadlineSweep`. */
export const SWEPT_FROM_MS = 10 * SECOND;
/**
 * The sweep interval: the longest time, apart from event-loop lag, between the start of a call and the fixing of its
 * deadline.
 */
export const SWEEP_MS = 200 * MS;
/** The `fixedAt` of a call whose deadline is not fixed yet. */
export const UNFIXED = 0;

/** A call whose deadline need not be known exactly. */
export interface Swept extends Timed {
  /** The deadline if it is fixed, or else `UNFIXED`. Unlike `deadlineAt`, it never reads the clock. */
  readonly fixedAt: number;
  /** Fixes the deadline at `now` plus the call's timeout. */
  fixDeadline(now: number): void;
}

/**
 * Adds calls to the deadline queue only after they have run for a while. A call that is answered sooner needs no clock
 * read and no list entry, which saves 80 to 100 ns on each side. In exchange, a deadline fires up to SWEEP_MS late, a
 * fiftieth of the shortest swept timeout; it never fires early.
 *
 * The timer runs only while new calls start, and does not keep the process alive.
 */
export class DeadlineSweep {
  private timer: ReturnType<typeof setTimeout> | undefined;

  /** `calls` returns the calls in flight. */
  constructor(private readonly queue: DeadlineQueue, private readonly calls: () => Iterable<Swept>) {}

  /** Schedules a sweep for a new call whose deadline is not fixed. */
  onCall(): void {
    if (this.timer === undefined) this.wait();
  }

  private wait(): void {
    this.timer = setTimeout(() => this.onTimer(), SWEEP_MS);
    this.timer.unref();
  }

  private onTimer(): void {
    this.timer = undefined;
    const now = performance.now();
    for (const call of this.calls()) {
      if (call.queueEntry !== undefined) continue;
      if (call.fixedAt === UNFIXED) call.fixDeadline(now);
      this.queue.add(call, now);
    }
  }
}
