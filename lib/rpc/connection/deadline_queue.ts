import { TIMEOUT_MS_MAX } from "../call_conventions/mod.ts";

/**
 * Returns the timer resolution for a deadline that is `leftMs` away: at most about a sixteenth of that time, but at
 * least 8 ms.
 */
function bucketWidthMs(leftMs: number): number {
  return leftMs < 1000 ? 8 : leftMs < 10_000 ? 64 : 512;
}

/** Something with a deadline. */
export interface Timed {
  /** The deadline in milliseconds of `performance.now`; Infinity for none. */
  readonly deadlineAt: number;
  /** The item's entry in the queue. Only `DeadlineQueue` may set it. */
  queueEntry: QueueEntry | undefined;
  /** The deadline is reached; the item has left the queue. */
  onDeadline(): void;
}

/** An item's place in its bucket's list. */
export interface QueueEntry {
  readonly item: Timed;
  readonly bucket: Bucket;
  previous: QueueEntry | undefined;
  next: QueueEntry | undefined;
}

interface Bucket {
  readonly at: number;
  first: QueueEntry | undefined;
}

/**
 * Tracks the deadlines of many calls with one timer. Almost every call is answered long before its deadline, so adding
 * and removing must be cheap: calls are linked into coarse buckets, and the timer is set only for the earliest bucket.
 * Turned down: a hierarchical timer wheel, which ticks while calls wait. Calls with long timeouts are added only after
 * they have run for a while (`deadline_sweep.ts`).
 *
 * The timer does not keep the process alive; the call's link does.
 */
export class DeadlineQueue {
  private readonly buckets = new Map<number, Bucket>();
  private timer: ReturnType<typeof setTimeout> | undefined;
  private timerAt = Infinity;

  /** Calls `item.onDeadline()` once `performance.now()` has reached `item.deadlineAt`, unless it is removed before. */
  add(item: Timed, now: number): void {
    const { deadlineAt } = item;
    const leftMs = deadlineAt - now;
    if (leftMs === Infinity) return;
    const widthMs = bucketWidthMs(leftMs);
    const at = Math.ceil(deadlineAt / widthMs) * widthMs;
    let bucket = this.buckets.get(at);
    if (bucket === undefined) this.buckets.set(at, bucket = { at, first: undefined });
    const next = bucket.first;
    const entry: QueueEntry = { item, bucket, previous: undefined, next };
    item.queueEntry = entry;
    if (next !== undefined) next.previous = entry;
    bucket.first = entry;
    if (at < this.timerAt) this.setTimer(at, now);
  }

  /** Removes an item. Does nothing if it is not queued. */
  remove(item: Timed): void {
    const { queueEntry: entry } = item;
    if (entry === undefined) return;
    const { bucket, previous, next } = entry;
    if (previous === undefined) bucket.first = next;
    else previous.next = next;
    if (next !== undefined) next.previous = previous;
    item.queueEntry = undefined;
  }

  private setTimer(at: number, now: number): void {
    clearTimeout(this.timer);
    this.timerAt = at;
    // If the deadline exceeds a timer's range, the timer fires early and is set again.
    const waitMs = Math.min(Math.max(0, Math.ceil(at - now)), TIMEOUT_MS_MAX);
    this.timer = setTimeout(() => this.onTimer(), waitMs);
    this.timer.unref();
  }

  private onTimer(): void {
    const now = performance.now();
    this.timerAt = Infinity;
    let earliest = Infinity;
    for (const [at, bucket] of this.buckets) {
      while (at <= now && bucket.first !== undefined) {
        const { item } = bucket.first;
        this.remove(item);
        item.onDeadline();
      }
      if (bucket.first === undefined) this.buckets.delete(at);
      else if (at < earliest) earliest = at;
    }
    if (earliest < this.timerAt) this.setTimer(earliest, now);
  }
}
