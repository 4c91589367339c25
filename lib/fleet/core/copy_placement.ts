/**
 * Places a service with `[cell.data]`, and the copies of its data. The Raft store decides which copy may take over.
 * Each node gossips its copy's state as a `CopyHint`. The hints only choose which node asks the store, so a stale hint
 * can cause delay but never data loss.
 */
import { type Conditions, isFar, programsIn, type Reach, takeoverAdvice, unmetCondition } from "../../base/mod.ts";
import { type MemberNode, obeys, obeysAll, unfitness } from "./fleet_membership.ts";
import { LAPTOP_LABEL } from "./node_absences.ts";
import { scoreOf } from "./placement.ts";
import type { SizeRecord } from "./record_types.ts";
import {
  type ChoiceContext,
  type CopyPlan,
  type DesiredState,
  highestEpoch,
  type Plan,
  type PlanContext,
  type Report,
} from "./service_plan.ts";

/**
 * Reports whether a service's node is chosen among those with a replicated copy of its data. Otherwise it is chosen by
 * the location of its unreplicated files.
 */
export function isPlacedByCopies({ hasCopies }: Conditions, reports: Plan["reports"]): boolean {
  if (!hasCopies) return false;
  const epoch = highestEpoch(reports.values());
  // When the data is first replicated, a follower's report of its copy may arrive before the owner's report.
  const isFounding = reports.values().every(({ status: { copy } }) => copy?.state !== "owner") &&
    reports.values().some(({ isFresh, status: { isHeld, share, copy } }) =>
      isFresh && isHeld && share > 0 && (copy === undefined || copy.state === "detached")
    );
  return epoch !== -Infinity && !isFounding &&
    !reports.values().some(({ status: { copy } }) => copy?.epoch === epoch && copy.state === "detached");
}

/** Whether a node reports that its copy of a service's data is current enough to run the service. */
export function hasUsableCopy(report: Report | undefined): boolean {
  return report?.status.copy?.state === "owner" || report?.status.copy?.state === "ready";
}

/** Whether each of two nodes is a manager of the other. Either may come to own the data, and then writes to the other's disk. */
export function areMutualManagers(one: MemberNode, other: MemberNode): boolean {
  return obeys(one, other) && obeys(other, one);
}

/** Returns the id of the target node of the last `cell move`, if any. */
export function moveTargetOf({ moves }: SizeRecord): string | undefined {
  return moves.find(({ replicas }) => replicas > 0)?.node;
}

/**
 * Computes a service's placement from the nodes' reports on their data copies. Returns undefined unless
 * `isPlacedByCopies`.
 */
export function copyPlanOf(
  { service, size, authors, intermittent, standIn }: DesiredState,
  reports: Plan["reports"],
  { membership, sha256 }: PlanContext,
): CopyPlan | undefined {
  if (!isPlacedByCopies(size, reports)) return undefined;
  const fits = (node: MemberNode): boolean => node.isLive && unfitness(node, size.where, authors) === undefined;
  const named = membership.get(moveTargetOf(size) ?? "");
  const target = named && fits(named) && reports.get(named.id)?.status.arrivedBy !== size.movesId ? named : undefined;
  const ownersEpoch = highestEpoch(reports.values().filter(({ status }) => status.copy?.state === "owner"));
  const usable = [...reports.values()].filter((report) =>
    report.node.isLive && hasUsableCopy(report) && (report.status.hasLease || obeysAll(report.node, authors))
  );
  const owner = reports.values().find(({ status: { copy } }) => copy?.state === "owner" && copy.epoch === ownersEpoch);
  const avoided = owner && intermittent?.get(owner.node.id);
  const candidates = bestFirst(usable, ({ node, status: { copy, hasLease }, isFresh }) => {
    const isOwner = copy!.state === "owner";
    const isCurrent = copy!.epoch >= ownersEpoch;
    // Rank a data copy from an epoch before the owner's last, so that it never displaces the owner. Its node may not
    // know yet that the copy was dropped.
    return [
      isCurrent,
      node === target,
      fits(node),
      isCurrent && hasLease && isFresh,
      node.id === standIn,
      isCurrent === isOwner,
      copy!.epoch,
      !avoided?.includes(node.id),
      scoreOf(service, { ...node, capacity: node.capacity || 1 }, sha256),
    ];
  }).map(({ node }) => node);
  const [chosen] = candidates;
  const destinations = target !== undefined ? [target] : chosen && !fits(chosen) ? [...membership.values()] : [];
  const isMoving = chosen !== undefined && !size.isStopped &&
    destinations.some((node) => node !== chosen && fits(node) && areMutualManagers(node, chosen));
  return { candidates, target, isMoving };
}

/** Returns the ids of the nodes that should have a copy of a service's data. `PlacementView.copyNodes` has the rules. */
export function copyNodesOf(
  { service, size, authors, copies, reports }: Plan,
  owner: MemberNode,
  count: number,
  current: readonly string[],
  { membership, nowMs, sha256, staysUp }: ChoiceContext,
): string[] {
  const fits = (node: MemberNode): boolean => unfitness(node, size.where, authors) === undefined;
  // Ignore conditions on installed programs: a data copy needs none, and a program may be missing briefly.
  const where = size.where.filter((condition) => programsIn([condition]).length === 0);
  const mayStay = ({ id, isLive, goneSinceMs, labels }: MemberNode): boolean =>
    current.includes(id) && (isLive || nowMs < goneSinceMs + size.replaceAfterMs) &&
    unmetCondition(where, labels) === undefined;
  const mayRun = (node: MemberNode): boolean => node.isLive && fits(node);
  // Every write would wait for a far follower. It stays once it is chosen, and a user may move the data there.
  const isTooFar = (node: MemberNode): boolean =>
    (isFar(node.slowRttMs) || node.isUnmeasured === true) && node !== copies?.target && !current.includes(node.id);
  const able = [...membership.values()].filter((node) =>
    areMutualManagers(node, owner) && !isTooFar(node) && (mayRun(node) || mayStay(node))
  );
  const chosen = [owner];
  const addBest = (nodes: readonly MemberNode[]): void => {
    const ranked = bestFirst(nodes.filter((node) => !chosen.includes(node)), (node) => {
      const inRegion = chosen.filter(({ region }) => region === node.region);
      return [
        fits(node),
        size.spread === "region" ? -inRegion.length : 0,
        size.spread === "node" ? 0 : -inRegion.filter(({ zone }) => zone === node.zone).length,
        staysUp(node),
        current.includes(node.id),
        node.isLive,
        scoreOf(service, node, sha256),
      ];
    });
    chosen.push(...ranked.slice(0, 1));
  };
  for (let index = 1; index < count; index++) addBest(able);
  // A replacement may take long or never succeed. Until then, a node that wakes has to catch up again.
  const isAwaited = (node: MemberNode): boolean =>
    staysUp(node) && !(node.isLive && current.includes(node.id) && hasUsableCopy(reports.get(node.id)));
  const replaced = able.filter((node) => current.includes(node.id) && fits(node) && !staysUp(node));
  for (const node of chosen.slice(1)) if (isAwaited(node)) addBest(replaced);
  addBest(able.filter((node) => node === copies?.target));
  if (!chosen.some(mayRun)) addBest(able.filter(mayRun));
  return chosen.map(({ id }) => id);
}

/**
 * Whether a drained node's data copy is about to be replaced: fewer than `count` other copies are current, and the
 * owner can copy the data to another node.
 */
export function isCopyBeingReplaced(
  plan: Plan,
  drained: MemberNode,
  count: number,
  { membership }: PlanContext,
): boolean {
  const { copies, reports, size, authors } = plan;
  const others = copies?.candidates.filter((node) => node !== drained) ?? [];
  const owner = others.find(({ id }) => reports.get(id)!.status.hasLease);
  const hasDrainedCopy = hasUsableCopy(reports.get(drained.id));
  // A node to which the owner has begun copying reports the state "behind".
  const isNext = (node: MemberNode): boolean =>
    node.isLive && !others.includes(node) && (hasDrainedCopy || reports.get(node.id)?.status.copy !== undefined) &&
    unfitness(node, size.where, authors) === undefined && areMutualManagers(node, owner!) &&
    (isFar(node.slowRttMs) === isFar(owner!.slowRttMs) || reports.get(node.id)?.status.copy !== undefined);
  return owner !== undefined && others.length < count && membership.values().some(isNext);
}

/** How many of the cluster's nodes this node reaches. */
export function reachOf({ membership }: Pick<PlanContext, "membership">): Reach {
  const nodes = [...membership.values()];
  return { reached: nodes.filter(({ isLive }) => isLive).length, all: nodes.length };
}

/** Like `reachOf`, without the absent laptops. Those are usually away, and the store prefers other machines. */
export function usualReachOf({ membership }: Pick<PlanContext, "membership">): Reach {
  const usual = [...membership].filter(([, { isLive, labels }]) => isLive || labels[LAPTOP_LABEL] === undefined);
  return reachOf({ membership: new Map(usual) });
}

/** Returns a message that explains why no node's data copy can run a service, and what to do. Undefined if one can. */
export function copyWaitText({ service, copies, reports }: Plan, reach: Reach): string | undefined {
  if (copies === undefined || copies.candidates.length > 0) return undefined;
  const nodes = [...reports.values()].filter(({ status }) => status.copy !== undefined).map((report) => {
    const why = hasUsableCopy(report) ? "does not have the deploying node among its managers" : "may lack writes";
    return `${report.node.name} ${report.node.isLive ? why : "is away"}`;
  });
  return `it waits for a node with a current copy of its data: ${nodes.sort().join(", ")}. ` +
    takeoverAdvice(service, "To go on with the most recent copy that is left", reach);
}

/** Sorts items by the values that `meritsOf` returns, compared in order, highest first. */
function bestFirst<Item>(items: readonly Item[], meritsOf: (item: Item) => (number | boolean)[]): Item[] {
  return items.map((item) => ({ item, merits: meritsOf(item).map(Number) }))
    .sort((one, other) => other.merits.map((merit, index) => merit - one.merits[index]!).find(Boolean) ?? 0)
    .map(({ item }) => item);
}
