import type { Coordinate } from "./coordinate.ts";

/** Round trips that are kept of a peer (Ledlie, section 4.1). With fewer, a slower route is believed sooner. */
const FILTER_SAMPLES = 4;

/** What a node remembers of a peer that it has sampled. */
export class SampledPeer {
  /** The filtered round trip. */
  rttMs = 0;
  /** The number of its last sample among all of this node's. */
  sampledAt = 0;
  /** How far its coordinate has moved between its last two samples. */
  movedMs = 0;
  /** Where `Springs` has put its spring last. */
  slot = 0;
  /** The last round trips, in a ring. */
  readonly #window: number[] = [];
  #samples = 0;

  /** `coordinate` is the one of its last sample. */
  constructor(public coordinate: Coordinate) {}

  /** Takes a round trip. Queues only add delay, so the lowest of the last ones is the path itself. */
  filter(rttMs: number): void {
    const window = this.#window;
    window[this.#samples++ % FILTER_SAMPLES] = rttMs;
    this.rttMs = rttMs;
    for (let index = 0; index < window.length; index++) this.rttMs = Math.min(this.rttMs, window[index]!);
  }
}
