/** Decides whether a copy may have answered writes that a manual takeover has left out. It has no I/O. */
import type { HistoryPoint } from "../replication/mod.ts";

/** A `cell data takeover`. */
export interface Takeover {
  /** The history that it has begun. */
  readonly history: number;
  /** The state from which it has gone on; undefined if the node had no complete copy. */
  readonly from: HistoryPoint | undefined;
}

/**
 * Whether the copy at `own` has writes that the takeovers since then lack. Undefined if no such takeover is known. A
 * write that was in flight counts, because a copy does not record which writes were answered.
 */
export function isForked(own: HistoryPoint, takeovers: readonly Takeover[]): boolean | undefined {
  const later = takeovers.filter(({ history }) => history > own.history);
  return later.length === 0 ? undefined : !later.some(({ from }) => from !== undefined && includes(from, own));
}

function includes(point: HistoryPoint, earlier: HistoryPoint): boolean {
  return point.checksum === earlier.checksum ||
    (point.history === earlier.history && (point.epoch - earlier.epoch || point.counter - earlier.counter) >= 0);
}
