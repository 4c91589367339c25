/**
 * Places a service according to where its files are. Without `[cell.data]`, files are not copied between nodes. A
 * replica that started on another node would write to a second, diverging set of files, so the service stays on the
 * node with the first set.
 */
import { unmetCondition } from "../../base/mod.ts";
import type { MemberNode } from "./fleet_membership.ts";
import { DEFAULT_REPLACE_AFTER_MS, isSingle, NO_VERSION, type NodeStatus, type SizeRecord } from "./record_types.ts";
import type { Plan, Report } from "./service_plan.ts";

/**
 * Reports whether a user has set `replace_after`. Records from earlier versions of Cell lack the flag, so a non-default
 * value counts too.
 */
function isReplaceAfterChosen(size: Pick<SizeRecord, "isReplaceAfterSet" | "replaceAfterMs">): boolean {
  return size.isReplaceAfterSet || size.replaceAfterMs !== DEFAULT_REPLACE_AFTER_MS;
}

/** Whether a move has taken the service off a node. */
export function isMoveSource({ moves }: Pick<SizeRecord, "moves">, id: string): boolean {
  return moves.some(({ node, replicas }) => node === id && replicas === 0);
}

/** Whether the placement has chosen a node again after the last `cell move` took the service off it. */
export function isBackSinceMove(size: SizeRecord, status: NodeStatus): boolean {
  return status.isBack && (size.movesId === NO_VERSION || status.movesId === size.movesId || status.size === size.id);
}

/** Whether a node's folder is a copy of replicated data, on which no release without `[cell.data]` has run since. */
export function hasAttachedCopy({ copy }: NodeStatus): boolean {
  return copy !== undefined && copy.state !== "detached";
}

/** Whether a move has left a node's files behind before they were copied. */
export function areFilesLeft(size: Pick<SizeRecord, "moves">, id: string, status: NodeStatus | undefined): boolean {
  return isMoveSource(size, id) && !(status !== undefined && hasAttachedCopy(status));
}

/**
 * Reports whether a user has taken the service off a node, abandoning its files there: by a move, a drain or `--where`.
 * A record with `movesId` lists the nodes that `--where` excluded as moves, so a later label change alone does not
 * count. A drain does not abandon replicated data, which the user expected to move with the service.
 */
export function isTakenOff(size: SizeRecord, node: MemberNode, status: NodeStatus): boolean {
  if (isMoveSource(size, node.id) && !isBackSinceMove(size, status)) return true;
  if (node.spec === undefined || hasAttachedCopy(status) || size.pinned.length > 0) return false;
  return node.spec.isDrained || (size.movesId === NO_VERSION && unmetCondition(size.where, node.labels) !== undefined);
}

/** Whether a node has files that the service uses, or has used last. */
export function hasWantedData({ hasData, isHeld, isDataWanted }: NodeStatus): boolean {
  return hasData && (isHeld || isDataWanted);
}

/** The nodes with files that the service uses, or has used last. */
export function nodesWithWantedData(reports: ReadonlyMap<string, Report>): MemberNode[] {
  return [...reports.values()].filter(({ status }) => hasWantedData(status)).map(({ node }) => node);
}

/**
 * Returns the reports of the nodes whose files affect placement, in order of priority: files of the cluster's service,
 * oldest first; then files of a node's own service, oldest first; then unused files, most recently used first.
 */
export function dataReportsOf(size: SizeRecord, reports: Iterable<Report>): Report[] {
  const rankOf = ({ status }: Report): number => (status.isHeld ? 0 : status.isByHand ? 1 : 2);
  const ageOf = (report: Report): number => (rankOf(report) === 2 ? -report.status.sinceMs : report.status.sinceMs);
  const withData = [...reports].filter(({ status }) => hasWantedData(status));
  // Ignore an absent node if a live node with files has its name: a machine that rejoins has a new id but the same
  // disk.
  const isSucceeded = ({ isLive, name }: MemberNode): boolean =>
    !isLive && withData.some(({ node }) => node.isLive && node.name === name);
  return withData.filter(({ node, status }) => !isTakenOff(size, node, status) && !isSucceeded(node))
    .sort((one, other) =>
      rankOf(one) - rankOf(other) || ageOf(one) - ageOf(other) || (one.node.id < other.node.id ? -1 : 1)
    );
}

/**
 * Returns the nodes that have the service and a copy, latest first, if it has lost `[cell.data]` and no last owner
 * reports files. That owner may have lost them in a power cut, or have failed before it could report its takeover.
 */
export function leftCopiesOf(size: SizeRecord, reports: readonly Report[]): Report[] {
  const copies = reports.filter(({ status }) => status.copy !== undefined);
  if (size.hasCopies || copies.some(({ status }) => status.hasData || !hasAttachedCopy(status))) return [];
  return copies.filter(({ node, status }) => status.isHeld && !isTakenOff(size, node, status))
    .sort((one, other) => other.status.copy!.epoch - one.status.copy!.epoch || (one.node.id < other.node.id ? -1 : 1));
}

/** Whether a node runs all replicas of a service, as a single machine does. Its files are then the only ones. */
export function hasAllReplicas(size: SizeRecord, { isHeld, share }: NodeStatus): boolean {
  return isHeld && typeof size.keep === "number" && share >= size.keep;
}

/**
 * Returns the node with the only files of a service. All replicas run there, or wait for that node. Undefined if the
 * service may run anywhere: it has no data, or each of several nodes has a folder of its own.
 */
export function dataNodeOf(size: SizeRecord, reports: readonly Report[]): MemberNode | undefined {
  const withData = dataReportsOf(size, reports);
  if (!isSingle(size)) {
    const [only, ...others] = reports.filter(({ status }) => status.isHeld && status.share > 0);
    return others.length === 0 && withData.includes(only!) && hasAllReplicas(size, only!.status)
      ? only!.node
      : undefined;
  }
  const all = withData.length > 0 ? withData : leftCopiesOf(size, reports);
  // A node of 0.4.0 replaces an absent one after a chosen `replace_after`. Do not stop a replacement that has files.
  const replacement = isReplaceAfterChosen(size) && all.find(({ node, status }) => node.isLive && status.isHeld);
  return (replacement || all[0])?.node;
}

/** Whether a service waits for the node with its files. */
export function isWaitingForFiles({ dataNode }: Pick<Plan, "dataNode">): boolean {
  return dataNode?.isLive === false;
}

/**
 * Returns the nodes with a diverged set of files: the service has also written there, and no user has chosen to abandon
 * those files.
 */
export function forkedNodesOf({ size, reports, dataNode }: Plan): MemberNode[] {
  if (dataNode === undefined) return [];
  return dataReportsOf(size, reports.values()).filter(({ node, status }) => node !== dataNode && !status.isHeld)
    .map(({ node }) => node);
}
