import { ANSWER_NODES } from "./dht_options.ts";

/**
 * The node count at which a block of distances is crowded: a full answer may have omitted further nodes. One slot of
 * the answer may be the querying node itself.
 */
const CROWDED = ANSWER_NODES - 1;

/** The state of a lookup, as input for `gapsOf`. Distances are the first 32 bits of the XOR with the target. */
export interface Survey {
  /** The distances of all nodes that the lookup has heard of, including dead nodes, in ascending order. */
  readonly distances: readonly number[];
  /** The distance of the farthest node that the lookup needs; Infinity while it has found too few nodes. */
  readonly horizon: number;
  /**
   * The maximum number of times that `gapsOf` halves a block of distances. A still smaller block can be crowded only if
   * nodes chose their ids on purpose.
   */
  readonly depthMax: number;
  /** Whether a node was asked for the nodes nearest to this distance, and has answered. */
  isProbed(distance: number): boolean;
}

/**
 * Returns the distances at which a lookup still has to ask for nodes, nearest first.
 *
 * All nodes near a target return the same 8 nodes, dead or alive, so querying only the target never finds the 9th to
 * the 20th. A query for the start of a block of distances returns the whole block, unless the block is crowded. A
 * crowded block is halved: its lower half has the same start, and its upper half is a gap until it has been queried.
 */
export function gapsOf({ distances, horizon, depthMax, isProbed }: Survey): number[] {
  const gaps: number[] = [];
  const visit = (start: number, depth: number, from: number, to: number): void => {
    if (to - from < CROWDED || depth >= Math.min(depthMax, 32)) return;
    const middle = start + 2 ** (31 - depth);
    let split = from;
    while (split < to && distances[split]! < middle) split++;
    visit(start, depth + 1, from, split);
    if (middle > horizon) return;
    if (isProbed(middle)) visit(middle, depth + 1, split, to);
    else gaps.push(middle);
  };
  visit(0, 0, 0, distances.length);
  return gaps;
}
