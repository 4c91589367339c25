/**
 * Plans the members of an automatically founded store: three on three nodes, or else one on the node that owns the
 * data.
 */
import { isFar, MINUTE, SECOND } from "../../base/mod.ts";
import type { FleetNode, FleetStatus, Member as Node } from "../../service/agent_api/mod.ts";
import { nodeOfMember } from "../identity/mod.ts";
import type { MemberStatus } from "../role_api.ts";

/** The fewest members that survive the loss of one. */
export const MEMBERS_WANTED = 3;
/** A member is replaced when it has not answered for this long, and its node is away. Until then a second loss stops the store. */
export const GONE_MS: number = 30 * SECOND;
/** How long other changes wait for a learner that answers. It may never catch up, for example if its disk hangs. */
const LEARNER_WAIT_MS = 10 * MINUTE;
/** A working member moves only if its node has this many `witnesses`. A single one may have lost its own line. */
const WITNESSES_MIN = 2;

/** The facts about a node that decide whether it gets a store member. */
export interface StoreNode {
  readonly id: string;
  readonly isLive: boolean;
  /** Whether a store member may be deployed on this node. A member that is there already stays, even if not. */
  readonly isAble: boolean;
  /** Whether the node runs a service with replicated data (`[cell.data]`). */
  readonly isOwner: boolean;
  /** The number of members whose agents say that this node comes and goes. @default 0 */
  readonly witnesses?: number;
  /** The node's region and zone. */
  readonly place: string;
}

interface PlacedMember extends Omit<MemberStatus, "node"> {
  readonly node: StoreNode | undefined;
}

/** One membership change: the ids of the nodes to add a member on, or the member to remove. */
export type MemberChange = { readonly add: readonly string[] } | { readonly remove: string };

/** The node of a member; undefined if that was removed from the cluster. */
export function nodeOf<One extends { readonly id: string }>(member: string, nodes: readonly One[]): One | undefined {
  return nodes.find(({ id }) => id.startsWith(nodeOfMember(member)));
}

/**
 * Returns the cluster's nodes as the store's `leader` sees them, best candidates for a store member first. Empty while
 * no service has `[cell.data]`.
 */
export function storeNodesOf({ nodes, services }: FleetStatus, known: readonly Node[], leader: string): StoreNode[] {
  const copied = services.filter(({ copies }) => copies !== undefined);
  const own = nodeOf(leader, nodes);
  if (own === undefined || copied.length === 0) return [];
  const owners = copied.flatMap(({ holders }) => holders.filter(({ up }) => up > 0).map(({ nodeId }) => nodeId));
  const obeys = ({ managers }: FleetNode, { id, name }: FleetNode) =>
    ["*", id, name].some((one) => managers.includes(one));
  const misfitsOf = ({ name }: FleetNode) =>
    copied.filter(({ unfit }) => unfit.some(({ node }) => node === name)).length;
  return nodes.toSorted((one, other) => misfitsOf(one) - misfitsOf(other)).map((node) => {
    const { state, region, zone, slowRttMs, isUnmeasured } = known.find(({ id }) => id === node.id) ?? {};
    const isNear = !isFar(slowRttMs) && !isUnmeasured;
    const isAble = state === "alive" && isNear && !node.isDrained && obeys(node, own) && obeys(own, node);
    return { id: node.id, isLive: node.isLive, isAble, isOwner: owners.includes(node.id), place: `${region}/${zone}` };
  });
}

/**
 * Returns the next membership change; undefined if none is needed or a new member is still catching up. A replacement
 * is added before the old member is removed.
 */
export function nextChange(
  members: readonly MemberStatus[],
  nodes: readonly StoreNode[],
  silentMsOf: (member: string) => number,
  learningMsOf: (member: string) => number = () => 0,
): MemberChange | undefined {
  if (nodes.length === 0) return undefined;
  const learners = members.filter(({ role, member }) => role === "learner" && silentMsOf(member) < GONE_MS);
  if (learners.length > 0) {
    // The leader's line may be the cause. Each further learner then slows the others, so it doubles the wait.
    const waitMs = LEARNER_WAIT_MS * 2 ** (learners.length - 1);
    if (learners.some(({ member }) => learningMsOf(member) < waitMs)) return undefined;
    return changeBeside(learners, members, nodes, silentMsOf);
  }
  const all = members.map((one) => ({
    ...one,
    node: nodeOf(one.member, nodes),
    isGone: silentMsOf(one.member) >= GONE_MS,
  }));
  // A silent learner has no vote to lose, and would keep its node from getting a member that works.
  const stuck = all.find(({ role, node, isGone }) => role === "learner" && isGone && node?.isLive);
  if (stuck !== undefined) return { remove: stuck.member };
  const lost = all.filter(({ is_reachable, node, isGone }) =>
    !is_reachable && (node === undefined || (!node.isLive && isGone))
  );
  const kept = all.filter((one) => !lost.includes(one));
  const spare = nodes.filter((node) => node.isAble && !all.some((one) => one.node === node));
  if (kept.length >= MEMBERS_WANTED) {
    const silent = lost[0] ?? kept.find(({ is_reachable }) => !is_reachable);
    const leaving = leastSteady(kept);
    if (all.length > MEMBERS_WANTED) return { remove: (silent ?? leaving).member };
    if (silent !== undefined || witnessesOf(leaving.node) < WITNESSES_MIN) return undefined;
    const successor = successorOf(leaving, kept, spare);
    return successor && { add: [successor.id] };
  }
  if (kept.length + spare.length >= MEMBERS_WANTED) {
    const chosen = kept.map(({ node }) => node);
    while (chosen.length < MEMBERS_WANTED) chosen.push(bestNode(spare, chosen));
    return { add: chosen.slice(kept.length).map((node) => node!.id) };
  }
  // Keep an unreachable voter while its node is still in the cluster, since the node may return. Even after a node's
  // removal, wait a while, because a new node often joins at once.
  const useless = lost.find(({ node, role, isGone }) => isGone && (node === undefined || role === "learner"));
  if (lost.length > 0) return useless && { remove: useless.member };
  const owner = spare.find(({ isOwner }) => isOwner);
  const staying = kept.find(({ node, role }) => node?.isOwner && role !== "learner");
  if (staying === undefined) return owner && { add: [owner.id] };
  const other = kept.find((one) => one !== staying);
  return other && { remove: other.member };
}

/**
 * Plans without slow learners and their nodes. A learner may be installing a large snapshot, so it stays, and the store
 * does not shrink for lack of it.
 */
function changeBeside(
  learners: readonly MemberStatus[],
  members: readonly MemberStatus[],
  nodes: readonly StoreNode[],
  silentMsOf: (member: string) => number,
): MemberChange | undefined {
  const others = members.filter((one) => !learners.includes(one));
  const prefixes = learners.map(({ member }) => nodeOfMember(member));
  if (others.some(({ member }) => prefixes.includes(nodeOfMember(member)))) return undefined;
  const hosts = learners.map(({ member }) => nodeOf(member, nodes));
  const change = nextChange(others, nodes.filter((node) => !hosts.includes(node)), silentMsOf);
  if (change === undefined || "add" in change) return change;
  const voters = others.filter(({ role }) => role !== "learner").map(({ member }) => member);
  return voters.length <= MEMBERS_WANTED && voters.includes(change.remove) ? undefined : change;
}

function witnessesOf(node: StoreNode | undefined): number {
  return node?.witnesses ?? 0;
}

/** Returns the last member with the most witnesses. The leader needs more than all others, and `WITNESSES_MIN`. */
function leastSteady(members: readonly PlacedMember[]): PlacedMember {
  const leader = members.filter(({ role, node }) => role === "leader" && witnessesOf(node) >= WITNESSES_MIN);
  const others = members.filter(({ role }) => role !== "leader");
  return [...leader, ...others].sort((one, other) => witnessesOf(one.node) - witnessesOf(other.node)).at(-1)!;
}

/** Returns a node that stays up, for the place of `leaving`. A store that survives the loss of any zone still does. */
function successorOf(
  leaving: PlacedMember,
  members: readonly PlacedMember[],
  spare: readonly StoreNode[],
): StoreNode | undefined {
  const staying = members.filter((one) => one !== leaving).map(({ node }) => node);
  const isSpreadWith = (third: StoreNode | undefined): boolean =>
    new Set([...staying, third].map((node) => node?.place)).size === MEMBERS_WANTED;
  const best = bestNode(spare.filter((node) => witnessesOf(node) === 0), staying);
  return isSpreadWith(leaving.node) && !isSpreadWith(best) ? undefined : best;
}

/** Returns the best of `spare` to join the `chosen` nodes: one that stays up, and then one in another zone. */
function bestNode(spare: readonly StoreNode[], chosen: readonly (StoreNode | undefined)[]): StoreNode | undefined {
  const left = spare.filter((node) => !chosen.includes(node));
  const steady = left.filter((node) => witnessesOf(node) === 0);
  const best = steady.length > 0 ? steady : left;
  return best.find(({ place }) => !chosen.some((node) => node?.place === place)) ?? best[0];
}

/**
 * Reports whether a user deployed any reachable member, or the member that `change` removes, which may only be
 * restarting.
 */
export async function hasUsersMember(
  members: readonly MemberStatus[],
  liveNodes: readonly Pick<StoreNode, "id">[],
  change: MemberChange,
  isAutomaticOn: (node: string) => Promise<boolean>,
): Promise<boolean> {
  const hosts = members.flatMap(({ member, is_reachable }) => is_reachable ? nodeOf(member, liveNodes)?.id ?? [] : []);
  // Two members on one node mean that a user has run `cell scale`; automatic membership never does that.
  if (new Set(hosts).size < hosts.length) return true;
  const removedFrom = "remove" in change ? nodeOf(change.remove, liveNodes)?.id ?? [] : [];
  return (await Promise.all([...new Set(hosts.concat(removedFrom))].map(isAutomaticOn))).includes(false);
}
