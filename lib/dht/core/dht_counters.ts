import type { LookupResult } from "./iterative_lookup.ts";

/** The upper bounds of the buckets in the histogram of lookup times. An extra bucket counts slower lookups. */
export const LOOKUP_BOUNDS_MS = [3, 10, 30, 100, 300, 1_000, 3_000, 10_000] as const;
/** The last bucket of the hop histogram counts lookups with at least this many hops. */
export const HOPS_MAX = 10;

/** The counters of a DHT node since it started. */
export class DhtCounters {
  packetsIn = 0;
  packetsOut = 0;
  bytesIn = 0;
  bytesOut = 0;
  /** The number of incoming queries answered, including with an error. */
  served = 0;
  refused = 0;
  /** The number of packets that were malformed or matched no pending query. */
  malformed = 0;
  /** Packets that the rate limit has dropped. */
  limited = 0;
  timeouts = 0;
  /** The number of lookups for callers. Lookups that maintain the routing table are not counted. */
  lookups = 0;
  /** A histogram of lookups by hop count, starting at 0. */
  readonly hops: number[] = new Array(HOPS_MAX + 1).fill(0);
  /** A histogram of lookups by duration; see `LOOKUP_BOUNDS_MS`. */
  readonly times: number[] = new Array(LOOKUP_BOUNDS_MS.length + 1).fill(0);

  countLookup({ hops }: LookupResult, elapsedMs: number): void {
    this.lookups++;
    this.hops[Math.min(hops, HOPS_MAX)]!++;
    this.times[LOOKUP_BOUNDS_MS.filter((boundMs) => elapsedMs > boundMs).length]!++;
  }
}
