import { KeyedBuckets } from "../../base/mod.ts";
import { networkOf } from "../../net/tls/mod.ts";

/** The maximum number of tracked clients. The least recently seen one is dropped. */
export const CLIENTS_MAX = 50_000;
/** The minimum burst size, since a browser requests all files of a page at once. */
const BURST_MIN = 100;
const BURST_SECONDS = 5;

/** `[gateway] public_rate`: a token bucket for each IPv4 address, and for each /64 of IPv6. */
export class ClientRates {
  readonly #buckets: KeyedBuckets | undefined;

  /** A `perSecond` of 0 disables the limit. */
  constructor(perSecond: number) {
    const burst = Math.max(BURST_MIN, BURST_SECONDS * perSecond);
    if (perSecond > 0) this.#buckets = new KeyedBuckets(perSecond, burst, CLIENTS_MAX);
  }

  /** Counts a request, and returns whether it is within the limit. */
  admits(address: string, nowMs: number): boolean {
    return this.#buckets?.of(networkOf(address), nowMs).take(nowMs) ?? true;
  }
}
