import { KIB, MS } from "../../base/mod.ts";
import { CallQueue, type Waiting } from "./call_queue.ts";

/** Handlers compute for this long before the server reads its connections again. */
export const SLICE_MS = 2 * MS;
/** Shorter handlers are not counted: a turn of the event loop would cost them more than it gains. */
const COUNTED_FROM_MS = 0.05 * MS;
/** A larger request is not queued. It waits in the connection instead, which costs the server no memory. */
export const QUEUED_BYTES_MAX = 64 * KIB;

/** A call that waits for the processor. */
export interface Sliced extends Waiting {
  /** It has to wait. */
  hold(): void;
  /** Its turn has come. */
  proceed(): void;
}

/**
 * Makes the queue in front of a busy processor visible. Handlers that compute would run one after the other as their
 * requests are read, while later requests wait unseen in the connections: uncounted, past their deadlines, and behind the
 * cancellations that are meant for them. So after each slice of computing, new calls go into a `CallQueue`, and the server
 * reads what has arrived before it runs the next slice.
 */
export class TimeSlicer {
  /** New calls have to wait. */
  isBusy = false;
  readonly queue: CallQueue<Sliced>;
  private spentMs = 0;

  constructor(service: string, callsMax: number) {
    this.queue = new CallQueue({ describe: () => `calling ${service}: it is busy`, callsMax, isStrict: false });
  }

  /** A handler has computed for this long. */
  spend(tookMs: number): void {
    if (tookMs < COUNTED_FROM_MS || this.isBusy || (this.spentMs += tookMs) < SLICE_MS) return;
    this.isBusy = true;
    setImmediate(() => this.runSlice());
  }

  /** Takes a call whose request had `bytes`, while the server is busy. */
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

  /** Returns whether the queue was empty before the time was over. */
  private runUntil(until: number): boolean {
    for (let now = performance.now(); now < until; now = performance.now()) {
      const call = this.queue.take(now);
      if (call === undefined) return true;
      call.proceed();
    }
    return false;
  }
}
