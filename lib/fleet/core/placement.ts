import type { Spread } from "../../service/agent_api/mod.ts";
import type { Move } from "./record_types.ts";

/** A node that may get replicas. */
export interface Candidate {
  readonly id: string;
  readonly region: string;
  readonly zone: string;
  /** The node's relative weight in placement. Greater than 0. */
  readonly capacity: number;
}

/** SHA-256 of a text in UTF-8. The result is read at once, so it may be the same array each time. */
export type Sha256 = (text: string) => Uint8Array;

/** The inputs of placement other than the nodes. */
export interface PlacementRules {
  readonly service: string;
  readonly spread: Spread;
  /**
   * The nodes that get replicas before all others, in this order. An entry with 0 replicas ranks its node last instead.
   */
  readonly pins: readonly Move[];
  /** No node gets a second replica, even if the count is not reached. @default false */
  readonly isOnePerNode?: boolean;
}

interface Counter {
  count: number;
}

interface ScoredNode extends Counter {
  readonly node: Candidate;
  readonly score: number;
  readonly region: Counter;
  readonly zone: Counter;
}

/**
 * The nodes of a service's first `count` replicas, one entry for each replica. A smaller count gives a prefix of the result.
 * Each replica goes to the node with, in this order: the fewest replicas in its region, the fewest in its zone (as `spread`
 * asks), none itself, the smallest (its replicas + 1) / capacity among nodes that have one, the highest score.
 *
 * Only replicas of this service count. A node that leaves therefore changes the place of no other node's first replica.
 */
export function place(rules: PlacementRules, nodes: readonly Candidate[], count: number, sha256: Sha256): string[] {
  const avoided = new Set(rules.pins.filter(({ replicas }) => replicas === 0).map(({ node }) => node));
  const scoredNodes = scoreNodes(nodes, (node) => (avoided.has(node.id) ? 0 : scoreOf(rules.service, node, sha256)));
  const chosen: string[] = [];
  const shareMax = rules.isOnePerNode ? 1 : Infinity;
  const give = (scored: ScoredNode): void => {
    chosen.push(scored.node.id);
    scored.count++;
    if (rules.spread === "region") scored.region.count++;
    if (rules.spread !== "node") scored.zone.count++;
  };
  for (const { node, replicas } of rules.pins) {
    const scored = scoredNodes.find((one) => one.node.id === node);
    while (scored !== undefined && scored.count < Math.min(replicas, shareMax) && chosen.length < count) give(scored);
  }
  while (chosen.length < count) {
    const open = rules.isOnePerNode ? scoredNodes.filter((scored) => scored.count === 0) : scoredNodes;
    if (open.length === 0) break;
    give(open.reduce((best, scored) => (compareScoredNodes(scored, best) < 0 ? scored : best)));
  }
  return chosen;
}

/** The ids of all nodes, in the order in which `place` gives each its first replica if it spreads only by node. */
export function rankNodes(service: string, nodes: readonly Candidate[], sha256: Sha256): string[] {
  return scoreNodes(nodes, (node) => scoreOf(service, node, sha256)).sort(compareScoredNodes).map(({ node }) =>
    node.id
  );
}

/**
 * Returns a node's score for a service, by weighted rendezvous hashing (Schindelhauer and Schomaker, 2005). A node's
 * chance of the highest score equals its share of the total capacity.
 */
export function scoreOf(service: string, { id, capacity }: Candidate, sha256: Sha256): number {
  const hash = sha256(`${service}/${id}`);
  let bits = 0;
  for (let index = 0; index < 6; index++) bits = bits * 256 + hash[index]!;
  const u = Math.max(bits * 32 + (hash[6]! >> 3), 1) / 2 ** 53;
  return -capacity / naturalLog(u);
}

/**
 * ln(x) for 0 < x < 1 from additions, multiplications and divisions, which IEEE 754 defines to the last bit. `Math.log` differs
 * between C libraries, and two nodes that round differently could place a service differently.
 */
export function naturalLog(x: number): number {
  let mantissa = x;
  let halvings = 0;
  for (; mantissa < Math.SQRT1_2; halvings++) mantissa *= 2;
  // ln(m) = 2 (z + z^3/3 + z^5/5 + ...), and |z| < 0.172 makes the terms beyond z^23 vanish.
  const z = (mantissa - 1) / (mantissa + 1);
  let sum = 0;
  for (let power = 23; power >= 1; power -= 2) sum = sum * z * z + 1 / power;
  return 2 * z * sum - halvings * Math.LN2;
}

function scoreNodes(nodes: readonly Candidate[], score: (node: Candidate) => number): ScoredNode[] {
  // Zones with the same name in different regions are distinct.
  const regions = new Map<string, Counter & { readonly zones: Map<string, Counter> }>();
  return nodes.map((node) => {
    const region = regions.getOrInsertComputed(node.region, () => ({ count: 0, zones: new Map() }));
    const zone = region.zones.getOrInsert(node.zone, { count: 0 });
    return { node, count: 0, score: score(node), region, zone };
  });
}

/** Below 0 if `one` gets the next replica before `other`. */
function compareScoredNodes(one: ScoredNode, other: ScoredNode): number {
  return one.region.count - other.region.count || one.zone.count - other.zone.count || loadOf(one) - loadOf(other) ||
    other.score - one.score || (one.node.id < other.node.id ? -1 : 1);
}

/**
 * Returns a node's load after one more replica. Nodes without a replica all get 0, or the largest node would get every
 * service's first replica.
 */
function loadOf({ count, node }: ScoredNode): number {
  return count === 0 ? 0 : (count + 1) / node.capacity;
}
