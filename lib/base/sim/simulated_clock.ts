import { assert } from "../mod.ts";
import type { Timeline } from "./virtual_timeline.ts";

/** The offset and drift of a machine's clock. */
export interface Skew {
  /** The clock's reading when the timeline is at zero. @default 0 */
  readonly offsetMs?: number;
  /** The fraction by which the clock runs faster than the timeline: 0.0001 gains 8.6 s in a day. @default 0 */
  readonly drift?: number;
}

/**
 * Added to each delay so that rounding never makes a timer early. It is below timer resolution, and above the
 * floating-point precision of a current timestamp.
 */
const LATE_MS = 0.001;

/** A machine's own clock: the timeline's time, but offset and at its own speed. */
export class SimulatedClock {
  readonly #offsetMs: number;
  readonly #rate: number;

  constructor(private readonly timeline: Timeline, { offsetMs = 0, drift = 0 }: Skew = {}) {
    assert(drift > -1, `a clock with a drift of ${drift} does not go forward`);
    this.#offsetMs = offsetMs;
    this.#rate = 1 + drift;
  }

  get nowMs(): number {
    return this.#offsetMs + this.timeline.now * this.#rate;
  }

  /** Returns the timeline's time left until this clock reads `ownMs`; 0 if that time has passed. */
  untilMs(ownMs: number): number {
    const leftMs = (ownMs - this.nowMs) / this.#rate;
    return leftMs > 0 ? leftMs + LATE_MS : 0;
  }
}
