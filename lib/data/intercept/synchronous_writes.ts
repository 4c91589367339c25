import { hasExited } from "./thread_exit.ts";

/** The indexes of the shared counts. */
const BEGUN = 0;
const ENDED = 1;
const FIELDS = 2;

/**
 * Counts the writes that are durable without a sync, as with `O_DSYNC`. The listener cannot hold such a write until the
 * copies have it, because the kernel reports it only before it runs. So the answers after it have to wait instead.
 *
 * The listener's thread calls all methods but `hasNew`, which the thread that sends the answers calls.
 */
export class SynchronousWrites {
  readonly #counts: BigInt64Array;
  /** The threads whose last call is such a write. */
  readonly #running = new Set<number>();
  /** The first call of `hasNew` returns true, because an earlier process may have left such a write. */
  #endedAtLastCall = -1n;

  constructor(readonly memory: SharedArrayBuffer = new SharedArrayBuffer(FIELDS * BigInt64Array.BYTES_PER_ELEMENT)) {
    this.#counts = new BigInt64Array(memory);
  }

  /** Counts a write, which may run afterwards. The thread's last call must have ended. */
  begin(thread: number): void {
    this.#running.add(thread);
    Atomics.add(this.#counts, BEGUN, 1n);
  }

  /** Notes that a thread's last call has returned. */
  end(thread: number): void {
    if (this.#running.delete(thread)) Atomics.add(this.#counts, ENDED, 1n);
  }

  /** Ends the writes of the threads that have exited. */
  review(): void {
    for (const thread of this.#running) if (hasExited(thread)) this.end(thread);
  }

  /** Ends all writes. The program has exited, and the next one gets a new listener. */
  endAll(): void {
    for (const thread of this.#running) this.end(thread);
  }

  /** Whether a write may have returned since the last call: it was running then, or has begun since. */
  hasNew(): boolean {
    const endedBefore = this.#endedAtLastCall;
    this.#endedAtLastCall = Atomics.load(this.#counts, ENDED);
    return Atomics.load(this.#counts, BEGUN) !== endedBefore;
  }
}
