import { KIB, MS } from "../../base/mod.ts";
import { CallQueue, type Waiting } from "./call_queue.ts";

/** Handlers compute for this long before the server reads its connections again. */
export const SLICE_MS = 2 * MS;
/**
 * The minimum run time of a handler that counts towards a time slice. For shorter handlers, yielding to the event loop
 * costs more than it gains.
 */
const COUNTED_FROM_MS = 0.05 * MS;
/**
 * The maximum size of a queued request. A larger one makes the server run its queue at once, so that further requests
 * wait in their connections and use none of its memory.
 */
export const QUEUED_BYTES_MAX = 64 * KIB;

/** A call that waits for the processor. */
export interface Sliced extends Waiting {
  /** Called when the call is queued. */
  hold(): void;
  /** Called when the call may run. */
  proceed(): void;
}

/**
 * Queues calls while handlers keep the CPU busy. Without it, CPU-bound handlers would run as their requests are read,
 * while later requests wait unseen in the connections: uncounted, past their deadlines, and with their cancellations
 * unread. So after each time slice, new calls go into a `CallQueue`, and the server reads its connections before it
 * runs the next slice.
 */
export class TimeSlicer {
  /** Whether new calls must be queued. */
  isBusy = false;
  readonly queue: CallQueue<Sliced>;
  private spentMs = 0;

  constructor(service: string, callsMax: number) {
    this.queue = new CallQueue({ describe: () => `calling ${service}: it is busy`, callsMax, isStrict: false });
  }

  /** Records the time that a handler has computed. */
  spend(tookMs: number): void {
    if (tookMs < COUNTED_FROM_MS || this.isBusy || (this.spentMs += tookMs) < SLICE_MS) return;
    this.isBusy = true;
    setImmediate(() => this.runSlice());
  }

  /** Queues a call while the server is busy. `bytes` is the size of its request. */
  add(call: Sliced, bytes: number): void {
    call.hold();
    this.queue.add(call, performance.now());
    if (bytes > QUEUED_BYTES_MAX) this.runUntil(Infinity);
  }

  private runSlice(): void {
    if (!this.runUntil(performance.now() + SLICE_MS)) return void setImmediate(() => this.runSlice());
    this.isBusy = false;
    this.spentMs = 0;
  }

  /** Runs queued calls until the given time. Returns whether it emptied the queue. */
  private runUntil(until: number): boolean {
    for (let now = performance.now(); now < until; now = performance.now()) {
      const call = this.queue.take(now);
      if (call === undefined) return true;
      call.proceed();
    }
    return false;
  }
}
