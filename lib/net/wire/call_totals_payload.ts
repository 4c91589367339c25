/** The payload of the reserved method stats when it is asked for totals: `docs/internals/protocol.md`, 8.4. */

/** Durations of calls. The buckets are those of `LatencyHistogram`: every power of two begins one. */
export interface Durations {
  /** The upper bound of each non-empty bucket, in whole microseconds, ascending. */
  upperMicros: number[];
  /** The number of calls in each bucket of `upperMicros`. */
  counts: number[];
  sumMicros: number;
}

/** The totals of the calls of one method that ended with the same code. */
export interface OutcomeTotals {
  method: string;
  /** "OK", or the code of the error. */
  code: string;
  /** Whether the method streams. A stream's duration does not indicate the server's speed. */
  hasStreams: boolean;
  durations: Durations;
}

/** The calls that one service has made. */
export interface CallerTotals {
  /**
   * The calling service; empty for commands and scripts, and "*" for all services beyond the number that the server
   * tracks.
   */
  service: string;
  calls: number;
  errors: number;
  /** The durations of non-streaming calls. Fast calls are sampled, so the counts may differ from `calls`. */
  durations: Durations;
}

/** The calls that have ended since a server started. No count ever falls. */
export interface CallTotals {
  outcomes: OutcomeTotals[];
  callers: CallerTotals[];
}
