/** The nodes that run the replicas of a chosen node which cannot start them. */
import type { Attempt, Author, Holding } from "./fleet_records.ts";
import { obeysAll, type RosterNode } from "./fleet_roster.ts";

type Shares = ReadonlyMap<string, number>;

/** Whether a node needs a stand-in. A node with data is waited for: a stand-in would start without it. */
export function isStranded({ up, isSettled, hasData }: Holding, attempt: Attempt | undefined): boolean {
  return (attempt?.state === "failed" || (attempt?.state === "skipped" && !isSettled)) && up === 0 && !hasData;
}

/**
 * Places the service again without the chosen nodes that are `unable`, until all are able. A stand-in that fails stays chosen:
 * else it would forget its failure, and be chosen again and again. Undefined if no able node is left.
 */
export function standInsOf(
  ownShares: Shares,
  unable: readonly string[],
  candidates: readonly RosterNode[],
  among: (nodes: readonly RosterNode[]) => Shares,
): Shares | undefined {
  const standIns = new Map<string, number>();
  for (let [chosen, left] = [ownShares, candidates]; unable.some((id) => chosen.has(id));) {
    left = left.filter(({ id }) => !chosen.has(id) || !unable.includes(id));
    chosen = among(left);
    if (chosen.size === 0) return undefined;
    for (const [node, count] of chosen) standIns.set(node, count);
  }
  return standIns;
}

/** The last resort for a lease: a node that is drained or fits no more, but still has its stopped copy. */
export function formerHolderOf(
  reports: Iterable<{ readonly node: RosterNode; readonly holding: Holding; readonly isFresh: boolean }>,
  unable: readonly string[],
  authors: readonly Author[],
): Shares | undefined {
  const [first] = [...reports]
    .filter(({ node, holding, isFresh }) => isFresh && holding.number > 0 && obeysAll(node, authors))
    .map(({ node }) => node.id).filter((id) => !unable.includes(id)).sort();
  return first === undefined ? undefined : new Map([[first, 1]]);
}
