import { type CellError, MIB } from "../../base/mod.ts";

/**
 * The maximum bytes of commands in flight: a second of work for a slow disk. More would only queue at or before the
 * leader.
 */
const BYTES_MAX = 4 * MIB;

interface Waiting {
  readonly bytes: number;
  readonly untilMs: number;
  readonly entered: PromiseWithResolvers<void>;
}

/**
 * Limits the bytes of one member's commands in flight. Waiting commands are admitted last in, first out. Under overload
 * the oldest waiter is about to time out, so first in, first out would finish every command too late for its client.
 */
export class CommandLimiter {
  #bytes = 0;
  #waiting: Waiting[] = [];

  /**
   * Resolves when a command may start, or returns undefined if it may start now. Call `leave` afterwards. Rejects with
   * the error of `endLate`.
   */
  enter(bytes: number, untilMs: number): Promise<void> | undefined {
    if (this.#waiting.length === 0 && this.#bytes < BYTES_MAX) {
      this.#bytes += bytes;
      return undefined;
    }
    const entered = Promise.withResolvers<void>();
    this.#waiting.push({ bytes, untilMs, entered });
    return entered.promise;
  }

  /** Releases the `bytes` of a finished command, and admits waiting commands. */
  leave(bytes: number): void {
    this.#bytes -= bytes;
    for (let next; this.#bytes < BYTES_MAX && (next = this.#waiting.pop()) !== undefined;) {
      this.#bytes += next.bytes;
      next.entered.resolve();
    }
  }

  /** Rejects the waiting commands whose deadline has passed at `nowMs`; Infinity rejects all. */
  endLate(nowMs: number, error: () => CellError): void {
    const isLate = ({ untilMs }: Waiting) => untilMs <= nowMs;
    for (const { entered } of this.#waiting.filter(isLate)) entered.reject(error());
    this.#waiting = this.#waiting.filter((waiting) => !isLate(waiting));
  }
}
