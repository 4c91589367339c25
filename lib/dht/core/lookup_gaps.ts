import { ANSWER_NODES } from "./dht_options.ts";

/** An answer that named only nodes of one block may have left others out. One of its nodes may be the querying node itself. */
const CROWDED = ANSWER_NODES - 1;

/** What a lookup knows. Distances are the first 32 bits of the XOR with its target. */
export interface Survey {
  /** Of all nodes that it has heard of, dead ones too, in ascending order. */
  readonly distances: readonly number[];
  /** The distance of the farthest node that it needs; Infinity while it has too few. */
  readonly horizon: number;
  /** Blocks are not halved more often. Deeper ones are crowded only by nodes that chose their ids. */
  readonly depthMax: number;
  /** Whether a node was asked for the nodes nearest to this distance, and has answered. */
  isProbed(distance: number): boolean;
}

/**
 * The distances at which a lookup still has to ask for nodes, the nearest first.
 *
 * All nodes near a target name the same 8, dead or alive. So asking for the target alone never finds the 9th to the 20th.
 * A question for the start of a block of distances shows the whole block, unless the block is crowded. A crowded block
 * is halved: its lower half begins at the same place, and its upper half is a gap until that was asked for.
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
