import { SECOND } from "../../base/mod.ts";

/**
 * With `CELL_TRACES=all` a service or a gateway records every trace for the dashboard, and with `off` it begins none. An agent
 * passes the variable on to its workers.
 */
export const TRACES_VARIABLE = "CELL_TRACES";
/** The number of traces that may begin in a burst. After that, one may begin every second. */
export const TRACES_BURST = 5;

/** Decides which calls begin a trace. Unlike a `TokenBucket`, it reads no clock, which would slow every call. */
export class TraceSampler {
  /** The number of traces that may begin now. */
  credit: number;
  /** Whether not even failed and slow calls are recorded. */
  readonly isOff: boolean;

  /** `mode` is the value of `TRACES_VARIABLE`. */
  constructor(mode: string | undefined) {
    this.isOff = mode === "off";
    this.credit = mode === "all" ? Infinity : this.isOff ? 0 : TRACES_BURST;
  }

  /** Returns whether a call may begin a new trace now, and if so uses up one credit. */
  take(): boolean {
    if (this.credit === 0) return false;
    if (this.credit-- === TRACES_BURST) this.#refill();
    return true;
  }

  #refill(): void {
    setTimeout(() => ++this.credit < TRACES_BURST && this.#refill(), SECOND).unref();
  }
}
