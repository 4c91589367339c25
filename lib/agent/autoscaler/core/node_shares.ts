import type { Demand } from "./demand_record.ts";
import { sumOf } from "./scaling_policy.ts";

/** A node that may run a service. All nodes list the members in one order, which breaks ties. */
export interface Member {
  readonly node: string;
  /** The instances that the cluster's placement gives the node whatever the load. */
  readonly base: number;
  /** The node's relative weight. A node with a greater capacity gets proportionally more instances. */
  readonly capacity: number;
  /** The node's latest load report; undefined until the first arrives. */
  readonly demand: Demand | undefined;
}

/** The latency assumed for instances without calls, so that they are stopped first. */
const UNCALLED_MS = 1e9;
/** The minimum weight of a node, so that instances are still placed when no node has free cores. */
const WEIGHT_MIN = 0.01;

/** Returns a member's instance count according to its latest record. */
export function runningOn({ base, demand }: Member): number {
  return base + (demand?.extra ?? 0);
}

/**
 * Returns each member's share of `total`, starting from the running instances: no instance moves. The sum is less than
 * `total` if nodes lack headroom, and more if the bases exceed it.
 *
 * Instances are added and removed one by one, by the highest-averages method. A node's rank depends only on its own
 * count. So every intermediate state leads to the same result, whichever starts a node already knows of.
 *
 * A new instance goes to the node with the fewest per free core. The node with the most per capacity loses one, and a
 * node whose calls take twice as long counts twice.
 *
 * Nodes may briefly disagree about weights. So each node also stays within its part of `max`, which is divided by
 * capacity.
 */
export function sharesOf(members: readonly Member[], total: number, max: number): number[] {
  const running = members.map(runningOn);
  const gap = total - sumOf(running, (count) => count);
  const weightOf = (index: number): number => Math.max(WEIGHT_MIN, members[index]!.demand?.weight ?? 0);
  if (gap === 0) return running;
  if (gap < 0) {
    const slownessOf = (index: number): number => members[index]!.demand?.latencyMs || UNCALLED_MS;
    const rank = (index: number, count: number) =>
      count > members[index]!.base ? -count * slownessOf(index) / members[index]!.capacity : Infinity;
    return handOut(running, gap, rank);
  }
  const headroomOf = (index: number, unknown: number): number =>
    running[index]! + (members[index]!.demand?.room ?? unknown);
  const limits = handOut(
    running,
    max - total + gap,
    (index, count) => count < headroomOf(index, Infinity) ? (count + 1) / members[index]!.capacity : Infinity,
  );
  return handOut(
    running,
    gap,
    (index, count) => count < Math.min(limits[index]!, headroomOf(index, 0)) ? (count + 1) / weightOf(index) : Infinity,
  );
}

/** Adds or removes `change` instances, each at the node with the lowest rank. Nodes with rank Infinity are skipped. */
function handOut(from: readonly number[], change: number, rank: (index: number, count: number) => number): number[] {
  const counts = [...from];
  const ranks = counts.map((count, index) => rank(index, count));
  for (let left = Math.abs(change); left > 0; left--) {
    const lowest = Math.min(...ranks);
    if (lowest === Infinity) break;
    // The node that was given an instance last loses one first.
    const index = change > 0 ? ranks.indexOf(lowest) : ranks.lastIndexOf(lowest);
    counts[index]! += Math.sign(change);
    ranks[index] = rank(index, counts[index]!);
  }
  return counts;
}
