/** Computes a service's desired state from its records, and its `Plan` from that and the members. */
import { programsIn, SECOND, sum } from "../../base/mod.ts";
import { copyPlanOf } from "./copy_placement.ts";
import {
  areFilesLeft,
  dataNodeOf,
  dataReportsOf,
  hasWantedData,
  isBackSinceMove,
  isMoveSource,
  isTakenOff,
} from "./data_placement.ts";
import { fits, type MemberNode, unfitness } from "./fleet_membership.ts";
import { place, rankNodes, type Sha256 } from "./placement.ts";
import type { RecordStore } from "./record_store.ts";
import type { CodeRecord, Move, Release, Signed, SizeRecord } from "./record_types.ts";
import { isRollbackOnTrial } from "./rollback_trial.ts";
import {
  attemptOf,
  authorsOf,
  type DesiredState,
  isHeard,
  isUndoneRelease,
  type Placement,
  type Plan,
  type PlanContext,
  type Report,
  reportsOf,
} from "./service_plan.ts";
import { isUntouchedByTrial, passedSize, undoneSize } from "./size_trial.ts";
import { formerLeaseOwnerOf, isStranded, substitutesOf } from "./substitute_nodes.ts";
import { isPinned, pinnedPlacement } from "./pinned_placement.ts";

/** The margin for comparing times from the clocks of two nodes. */
const USUAL_SKEW_MS = 5 * SECOND;

/** Returns a service's desired state, or undefined until both its code and size records have arrived. */
export function desiredStateOf(service: string, records: RecordStore): DesiredState | undefined {
  const code = records.table.get("code", service);
  const size = records.table.get("size", service);
  if (code === undefined || size === undefined) return undefined;
  const authors = [code, size].flatMap((one) => authorsOf(one, records));
  return { service, code: code.body, size: sizeWith(size, code.body, records), authors };
}

/** Computes a service's plan: which release runs on which nodes. */
export function planOf(recorded: DesiredState, context: PlanContext): Plan {
  const { service, code } = recorded;
  const reports = reportsOf(service, context);
  const newest = code.phase === "rolling" ? code.releases[0] : undefined;
  const failure = [...reports.values()].find(({ status: { attempt } }) =>
    attempt?.state === "failed" && attempt.release === newest?.id
  );
  const trial = failure === undefined ? newest : undefined;
  const releases = failure === undefined ? code.releases : code.releases.slice(1);
  const undone = recorded.size.trial !== undefined
    ? undoneSize(recorded.size, newcomersOf(service, recorded.size, code.releases.slice(1), context.records))
    : recorded.size.id === newest?.id
    ? { ...recorded.size, isStopped: true }
    : recorded.size;
  const size = failure === undefined ? recorded.size : undone;
  const desired = { ...recorded, size };
  // During a canary, the previous release serves nearly all calls for minutes, so it has to keep autoscaling.
  const extras = code.canary === undefined ? undefined : recorded.extras;
  const before = size.trial && planOf({ ...desired, size: undone, extras }, context);
  const isRollback = trial !== undefined && isRollbackOnTrial(code);
  const placed = isPinned(size) && releases.length > 0
    ? pinnedPlacement(desired, context)
    : freePlacement(desired, releases, reports, context);
  return { ...desired, ...placed, reports, trial, isRollback, before, failure, releases };
}

/** Chooses the nodes of a service with placement, and those that stand in for the ones that cannot run it. */
function freePlacement(
  desired: DesiredState,
  releases: Plan["releases"],
  reports: Plan["reports"],
  context: PlanContext,
): Placement {
  const { code, size } = desired;
  const copies = releases.length === 0 ? undefined : copyPlanOf(desired, reports, context);
  const dataNode = releases.length === 0 || copies !== undefined ? undefined : dataNodeOf(size, [...reports.values()]);
  const pins = copies?.candidates.map(({ id }) => ({ node: id, replicas: 1 })) ??
    [...dataNode === undefined ? [] : [{ node: dataNode.id, replicas: 1 }], ...pinsOf(size, reports)];
  const among = (nodes: readonly MemberNode[]) => sharesOf(desired, pins, nodes, context.sha256);
  const isLive = (id: string): boolean => context.membership.get(id)!.isLive;
  // Do not wait for missing nodes if no instance would be running meanwhile.
  const usable = (nodes: readonly MemberNode[]): [readonly MemberNode[], Map<string, number>] => {
    const shares = among(nodes);
    if (size.replaceAfterMs === Infinity || dataNode !== undefined || shares.keys().some(isLive)) {
      return [nodes, shares];
    }
    const live = nodes.filter((node) => node.isLive);
    return [live, among(live)];
  };

  const [candidates, ownShares] = usable(
    releases.length === 0
      ? []
      : copies?.candidates ?? (dataNode ? [dataNode] : candidatesOf(desired, reports, context)),
  );
  const shares = new Map(ownShares);
  // Normally no other node stands in for a failing node that has the service's data. Allow it if the data is replicated
  // and its former owner can take over again. During a move any copy may, because that owner may be lost meanwhile.
  const canGoBack = copies !== undefined &&
    (copies.target !== undefined || copies.candidates.filter(({ id }) => reports.get(id)!.status.isHeld).length > 1);
  const unable = [...reports.values()]
    .filter((report) =>
      report.node !== dataNode &&
      isStranded(canGoBack ? { ...report.status, hasData: false } : report.status, attemptOf(report, releases[0]))
    )
    .map(({ node }) => node.id);
  for (const id of desired.silent ?? []) {
    const report = reports.get(id);
    if (id !== dataNode?.id && !isHeard(report) && !(report !== undefined && hasWantedData(report.status))) {
      unable.push(id);
    }
  }
  const withCopy = reports.values().filter(({ status }) => !isUndoneRelease({ code, releases }, status.release));
  const substitutes = substitutesOf(ownShares, unable, candidates, (nodes) => usable(nodes)[1]) ??
    (size.keep === "exactly-one" && copies === undefined
      ? formerLeaseOwnerOf(withCopy, unable, candidates, desired.authors)
      : undefined);
  for (const [node, count] of substitutes ?? []) shares.set(node, Math.max(shares.get(node) ?? 0, count));
  const stranded = substitutes === undefined ? [] : unable.filter((id) => shares.has(id));
  let wanted = sum([...ownShares.values()]);
  for (const [node, count] of typeof size.keep === "number" && !size.isFixed ? desired.extras ?? [] : []) {
    if (count === 0 || !candidates.some(({ id }) => id === node)) continue;
    shares.set(node, (shares.get(node) ?? 0) + count);
    wanted += count;
  }
  const missing = candidates.filter((node) => !node.isLive);
  const nextAtMs = Math.min(...missing.map((node) => replacedAtMs({ size, dataNode }, node)));
  const live = [...shares.keys()].filter(isLive);
  return { shares, ownShares, wanted, stranded, live, candidates, pins, dataNode, copies, nextAtMs };
}

/** When the replicas of a missing node go to other nodes; Infinity for never. */
export function replacedAtMs({ size, dataNode }: Pick<Plan, "size" | "dataNode">, node: MemberNode): number {
  return node.id === dataNode?.id || isPinned(size) ? Infinity : node.goneSinceMs + size.replaceAfterMs;
}

/** Returns the nodes on which `wanted` would put replicas if all nodes were up, and the first one stayed on `home`. */
export function nodesUnder(
  wanted: Pick<DesiredState, "service" | "size" | "authors">,
  home: MemberNode,
  context: PlanContext,
): MemberNode[] {
  const { service, size } = wanted;
  const nodes = [...context.membership.values()].filter((node) => node === home || fits(node, wanted));
  const pins = [{ node: home.id, replicas: 1 }, ...pinsOf(size, reportsOf(service, context))];
  const shares = sharesOf(wanted, pins, nodes, context.sha256);
  return nodes.filter(({ id }) => shares.has(id));
}

/**
 * Returns a service's effective settings, which depend on whether the release deployed with them has passed or failed.
 * See `SizeRecord.trial` and `SizeRecord.isStopped`.
 */
function sizeWith({ subject, body: size }: Signed<SizeRecord>, code: CodeRecord, records: RecordStore): SizeRecord {
  const { releases, phase } = code;
  if (size.trial !== undefined) {
    const index = releases.findIndex(({ id }) => id === size.trial!.release);
    if (index < 0) return undoneSize(size, newcomersOf(subject, size, releases, records));
    if (index > 0 || phase !== "rolling") return passedSize(size);
  }
  return size.isStopped && releases.some(({ id }) => id === size.id) ? { ...size, isStopped: false } : size;
}

/**
 * Returns the nodes that got a service only with a failed release: they have it, but run none of the `older` releases.
 * A node with files that has had the service longer than `home` was only away when the release began, so it is not new.
 * If `home` has dropped the service, the time of the deploy counts instead. If the service is pinned to `home`,
 * files make no difference.
 *
 * A release that added `[cell.data]` has no newcomers, unless a user has left the files on `home` behind: any node may
 * have taken those files over, and then has the only current ones.
 */
function newcomersOf(
  service: string,
  size: SizeRecord,
  older: readonly Release[],
  records: RecordStore,
): string[] {
  const { home, before } = size.trial!;
  const held = records.table.group("holding", service).filter(({ body }) => body.isHeld);
  const atHome = held.find(({ writer }) => writer === home)?.body;
  const isHomeLeft = home !== undefined && areFilesLeft(size, home, atHome);
  if (size.hasCopies && !before.hasCopies && !isHomeLeft) return [];
  const isMovedHome = before.moves.some(({ node, replicas }) => node === home && replicas > 0);
  // A scale or move during the trial rewrites the size record, so use the earlier clock.
  const clocks = (["code", "size"] as const).map((kind) => records.table.get(kind, service)!.clock);
  const deployedAtMs = Math.min(...clocks) - USUAL_SKEW_MS;
  const homeSinceMs = isMovedHome ? -Infinity : atHome?.sinceMs ?? deployedAtMs;
  return held.filter(({ body }) => !older.some(({ id }) => id === body.release) && !isUntouchedByTrial(size, body))
    .filter(({ body }) => !(body.hasData && body.sinceMs < homeSinceMs)).map(({ writer }) => writer);
}

/**
 * Returns the nodes on which a service may be placed: live nodes that meet its conditions, and absent nodes that have
 * it and are within `replace_after`.
 */
function candidatesOf(
  { size, authors }: DesiredState,
  reports: Plan["reports"],
  { membership, nowMs }: PlanContext,
): MemberNode[] {
  const isAwaited = ({ id, goneSinceMs }: MemberNode): boolean =>
    reports.get(id)?.status.isHeld === true && nowMs < goneSinceMs + size.replaceAfterMs;
  // Ignore the conditions on installed programs for a node that has the service's data. A program may be missing
  // briefly during its upgrade, which must not move a replica away from its data.
  const conditionsFor = (node: MemberNode): readonly string[] => {
    const status = reports.get(node.id)?.status;
    const staysWithData = status?.isHeld && status.hasData && !isTakenOff(size, node, status);
    return staysWithData ? size.where.filter((condition) => programsIn([condition]).length === 0) : size.where;
  };
  return [...membership.values()].filter((node) =>
    (node.isLive || isAwaited(node)) && unfitness(node, conditionsFor(node), authors) === undefined
  );
}

/**
 * Returns the placement pins in priority order: moves, then nodes with data (oldest data first), then the lease owner.
 * Each gets one replica before a node with data gets the rest of its share. The source of a move is pinned only if it
 * was chosen again, and then last. Nodes with files from an earlier deployment rank after the nodes that have the
 * service.
 */
function pinsOf(size: SizeRecord, reports: ReadonlyMap<string, Report>): Move[] {
  const settled = [...reports.values()]
    .filter(({ node, status }) => isBackSinceMove(size, status) || !isMoveSource(size, node.id))
    .filter(({ status, isFresh }) => status.isHeld && (status.hasData || (status.hasLease && isFresh)))
    .sort(({ status: one, node: first }, { status: other, node: second }) =>
      Number(one.isBack) - Number(other.isBack) || Number(other.hasData) - Number(one.hasData) ||
      one.sinceMs - other.sinceMs || (first.id < second.id ? -1 : 1)
    );
  const withMore = settled.filter(({ status }) => status.hasData && status.share > 1);
  const earlier = dataReportsOf(size, reports.values()).filter(({ status }) => !status.isHeld);
  return [
    ...size.moves,
    ...[...settled, ...earlier].map(({ node }) => ({ node: node.id, replicas: 1 })),
    ...withMore.map(({ node, status }) => ({ node: node.id, replicas: status.share })),
  ];
}

function sharesOf(
  { service, size: { keep, spread, isOnePerNode } }: Pick<DesiredState, "service" | "size">,
  pins: readonly Move[],
  nodes: readonly MemberNode[],
  sha256: Sha256,
): Map<string, number> {
  if (keep === "every-node") return new Map(rankNodes(service, nodes, sha256).map((id) => [id, 1]));
  const count = keep === "exactly-one" ? 1 : keep;
  const shares = new Map<string, number>();
  const rules = { service, spread, pins, isOnePerNode };
  for (const id of place(rules, nodes, Math.max(count, 1), sha256)) {
    shares.set(id, (shares.get(id) ?? 0) + Math.sign(count));
  }
  return shares;
}
