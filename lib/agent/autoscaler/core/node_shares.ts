import type { Demand } from "./demand_record.ts";
import { sumOf } from "./scaling_policy.ts";

/** A node that may run a service. All nodes list the members in one order, which breaks ties. */
export interface Member {
  readonly node: string;
  /** The instances that the cluster's placement gives the node whatever the load. */
  readonly base: number;
  /** The node's size, above 0. Unlike `Demand.weight` it does not change with the load. */
  readonly capacity: number;
  /** The node's last record; undefined before the first. */
  readonly demand: Demand | undefined;
}

/** Stands for the latency of instances that nobody calls: they end before all others. */
const UNCALLED_MS = 1e9;
/** A node without free cores still gets instances when all others have none either. */
const WEIGHT_MIN = 0.01;

/** The instances of a member as far as is known. */
export function runningOn({ base, demand }: Member): number {
  return base + (demand?.extra ?? 0);
}

/**
 * Each member's share of `total`, reached from what runs now: no instance moves. The sum is less than `total` if nodes lack
 * headroom, and more if the bases are.
 *
 * Instances are added and removed one by one, by the highest-averages method. A node's place in that order depends on its
 * own count only. So every state on the way leads to the same end, and it does not matter which starts a node has heard of.
 *
 * A new instance goes to the node with the fewest per free core. The node with the most per capacity loses one, and a node
 * whose calls take twice as long counts twice.
 *
 * Nodes may briefly disagree about weights. So each node also stays within its part of `max`, which is shared out by capacity.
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

/** Adds `change` instances, or removes them, each at the node of the lowest rank. A rank of Infinity refuses. */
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
