/**
 * Random gossip must repeat a broadcast 8 to 16 times on each node to miss nobody. In a deploy to every node, each node
 * writes records, so these repetitions are most of the traffic. Such broadcasts therefore go to a node's two neighbours
 * in the ring of ids, which reaches all nodes, and to two random members, which makes it fast and bridges gaps.
 *
 * A member behind a router is no part of the ring, because its neighbours may not reach it. It sends and receives each
 * broadcast as often as with random gossip.
 *
 * The price is paid when many nodes crash at once. Until the first is suspected, 0.2 % of the deliveries fail if a ninth
 * has crashed, and 6 % if a third has. Anti-entropy repairs them.
 */
import type { Member, NodeId } from "./member.ts";

/** A smaller cluster sends a broadcast only four times anyway. */
export const RING_MEMBERS_MIN = 10;
/**
 * The number of random members that get a broadcast in addition to the neighbours. While members come and go, the nodes
 * disagree about the ring, and it has gaps.
 */
export const RING_RANDOM_SENDS = { calm: 2, changing: 4 } as const;
/** The maximum number of packets that a neighbour gets in one gossip round. */
export const RING_PACKETS_MAX = 8;
/** The pause after a round is one gossip interval for each `RING_MEMBERS_MIN` members, up to this many. */
const PAUSE_INTERVALS_MAX = { idle: 2, busy: 5 };

/**
 * Returns the pause after a round of the ring. A packet costs more CPU time than the records in
 * it, and a large cluster has new records all through a roll-out.
 */
export function ringPauseMs(gossipIntervalMs: number, live: number, areNodesBusy: boolean): number {
  return gossipIntervalMs * Math.min(live / RING_MEMBERS_MIN, PAUSE_INTERVALS_MAX[areNodesBusy ? "busy" : "idle"]);
}

/** Returns the alive members whose ids follow and precede `self`. The smallest id follows the largest. */
export function ringNeighbours(self: NodeId, members: readonly Member[]): Member[] {
  const comesFirst = (one: Member, other: Member): boolean =>
    (one.id > self) === (other.id > self) ? one.id < other.id : one.id > self;
  let next: Member | undefined;
  let previous: Member | undefined;
  for (const member of members) {
    if (member.state !== "alive") continue;
    if (next === undefined || comesFirst(member, next)) next = member;
    if (previous === undefined || comesFirst(previous, member)) previous = member;
  }
  return [...new Set([next, previous])].filter((member) => member !== undefined);
}
