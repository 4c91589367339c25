/** The payload of the reserved method stats when it is asked for totals: `docs/internals/protocol.md`, 8.4. */

/** Durations of calls. The buckets are those of `LatencyHistogram`: every power of two begins one. */
export interface Durations {
  /** The longest whole number of microseconds in each bucket that is not empty, ascending. */
  upperMicros: number[];
  /** The calls in each of these buckets. */
  counts: number[];
  sumMicros: number;
}

/** The calls of one method that ended in one way. */
export interface OutcomeTotals {
  method: string;
  /** "OK", or the code of the error. */
  code: string;
  /** The duration of a stream says nothing of the server's speed. */
  hasStreams: boolean;
  durations: Durations;
}

/** The calls that one service has made. */
export interface CallerTotals {
  /** Empty for commands and scripts, "*" for all services beyond the server's limit. */
  service: string;
  calls: number;
  errors: number;
  /** Without streams. Of fast calls it is a sample, so its counts may differ from `calls`. */
  durations: Durations;
}

/** The calls that have ended since a server started. No count ever falls. */
export interface CallTotals {
  outcomes: OutcomeTotals[];
  callers: CallerTotals[];
}
