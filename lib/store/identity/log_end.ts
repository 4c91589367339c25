import type { Position } from "../../raft/mod.ts";

/**
 * An upper bound on a log's uncommitted entries. A log that is further ahead than this counts as newer regardless of
 * its term, since it may belong to a replacement store, whose terms restarted.
 */
const UNDECIDED_MAX = 1_000_000;

/** Whether a log that ends at `a` is ahead of one that ends at `b`, by the rule of Raft's elections. */
export function isLonger(a: Position, b: Position): boolean {
  const isIndexDecisive = a.term === b.term || Math.abs(a.index - b.index) > UNDECIDED_MAX;
  return isIndexDecisive ? a.index > b.index : a.term > b.term;
}
