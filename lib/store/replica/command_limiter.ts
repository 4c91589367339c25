import { type CellError, MIB } from "../../base/mod.ts";

/** A second of work for a slow disk. More would only wait elsewhere: in the leader's log, or on the way to it. */
const BYTES_MAX = 4 * MIB;

interface Waiting {
  readonly bytes: number;
  readonly untilMs: number;
  readonly entered: PromiseWithResolvers<void>;
}

/**
 * Limits the commands of one member that are on their way, in bytes. The others wait, and the last that came goes on first. With
 * more clients than the group can serve, the one that has waited longest is about to give up: in the order of their coming, all
 * commands would be done, and every one too late for its client.
 */
export class CommandLimiter {
  #bytes = 0;
  #waiting: Waiting[] = [];

  /** Resolves when a command may begin; it has to `leave` then. Throws the error of `endLate`. */
  enter(bytes: number, untilMs: number): Promise<void> | undefined {
    if (this.#waiting.length === 0 && this.#bytes < BYTES_MAX) {
      this.#bytes += bytes;
      return undefined;
    }
    const entered = Promise.withResolvers<void>();
    this.#waiting.push({ bytes, untilMs, entered });
    return entered.promise;
  }

  /** A command of so many bytes is over. */
  leave(bytes: number): void {
    this.#bytes -= bytes;
    for (let next; this.#bytes < BYTES_MAX && (next = this.#waiting.pop()) !== undefined;) {
      this.#bytes += next.bytes;
      next.entered.resolve();
    }
  }

  /** Ends the wait of commands whose time is over at `nowMs`; Infinity means all. */
  endLate(nowMs: number, error: () => CellError): void {
    const isLate = ({ untilMs }: Waiting) => untilMs <= nowMs;
    for (const { entered } of this.#waiting.filter(isLate)) entered.reject(error());
    this.#waiting = this.#waiting.filter((waiting) => !isLate(waiting));
  }
}
