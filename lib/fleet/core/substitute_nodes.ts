/** Chooses substitute nodes to run the replicas that a chosen node cannot start. */
import type { Attempt, Author, NodeStatus } from "./record_types.ts";
import { type MemberNode, obeysAll } from "./fleet_membership.ts";

type Shares = ReadonlyMap<string, number>;

/**
 * Whether another node must run a node's replicas because it cannot start them. False for a node with the service's
 * data, since a substitute would start without it.
 */
export function isStranded({ up, isSettled, hasData }: NodeStatus, attempt: Attempt | undefined): boolean {
  return (attempt?.state === "failed" || (attempt?.state === "skipped" && !isSettled)) && up === 0 && !hasData;
}

/**
 * Chooses substitutes for the `unable` nodes, by repeating the placement without them. A substitute that fails stays
 * chosen, or it would forget its failure and be chosen again and again. Returns undefined if no able node is left.
 */
export function substitutesOf(
  ownShares: Shares,
  unable: readonly string[],
  candidates: readonly MemberNode[],
  among: (nodes: readonly MemberNode[]) => Shares,
): Shares | undefined {
  const substitutes = new Map<string, number>();
  let chosen = ownShares;
  let left = candidates;
  while (unable.some((id) => chosen.has(id))) {
    left = left.filter(({ id }) => !chosen.has(id) || !unable.includes(id));
    chosen = among(left);
    if (chosen.size === 0) return undefined;
    for (const [node, count] of chosen) substitutes.set(node, count);
  }
  return substitutes;
}

/**
 * Returns the last-resort placement for a leased service: a node that is drained or no longer qualifies, but still has
 * the stopped service. The candidates that have failed stay chosen, for the same reason as in `substitutesOf`.
 */
export function formerLeaseOwnerOf(
  reports: Iterable<{ readonly node: MemberNode; readonly status: NodeStatus; readonly isFresh: boolean }>,
  unable: readonly string[],
  candidates: readonly MemberNode[],
  authors: readonly Author[],
): Shares | undefined {
  const [first] = [...reports]
    .filter(({ node, status, isFresh }) => isFresh && status.number > 0 && obeysAll(node, authors))
    .map(({ node }) => node.id).filter((id) => !unable.includes(id)).sort();
  if (first === undefined) return undefined;
  const failed = candidates.map(({ id }) => id).filter((id) => unable.includes(id)).sort();
  return new Map([first, ...failed].map((id) => [id, 1]));
}
