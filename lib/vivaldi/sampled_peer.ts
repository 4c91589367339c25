import type { Coordinate } from "./coordinate.ts";

/**
 * The number of round trips kept per peer (Ledlie, section 4.1). With fewer, a change to a slower route is noticed
 * sooner.
 */
const FILTER_SAMPLES = 4;

/** The recent round trips and the last coordinate of a sampled peer. */
export class SampledPeer {
  /** The filtered round trip. */
  rttMs = 0;
  /** The node's total sample count when this peer was last sampled. */
  sampledAt = 0;
  /** How far its coordinate has moved between its last two samples. */
  movedMs = 0;
  /** The index at which `Springs` last stored this peer's spring. */
  slot = 0;
  /** The last round trips, in a ring. */
  readonly #window: number[] = [];
  #samples = 0;

  /** `coordinate` is the peer's coordinate at its last sample. */
  constructor(public coordinate: Coordinate) {}

  /** Records a round trip, and sets `rttMs` to the minimum of the recent samples, since queueing only adds delay. */
  filter(rttMs: number): void {
    const window = this.#window;
    window[this.#samples++ % FILTER_SAMPLES] = rttMs;
    this.rttMs = rttMs;
    for (let index = 0; index < window.length; index++) this.rttMs = Math.min(this.rttMs, window[index]!);
  }
}
