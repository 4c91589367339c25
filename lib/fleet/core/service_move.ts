import { isMachineTerm, isPin, nameList, NOT_REACHABLE, unmetCondition } from "../../base/mod.ts";
import { areMutualManagers, copyWaitText, hasUsableCopy, reachOf } from "./copy_placement.ts";
import { dataReportsOf, leftCopiesOf, nodesWithWantedData } from "./data_placement.ts";
import type { FleetState } from "./fleet_state.ts";
import { isSingle, type SizeRecord, type Sizing, type VersionId } from "./record_types.ts";
import { filesAtTargetText } from "./service_status_report.ts";
import { MOVES_MAX } from "./size_codec.ts";
import { unfitness } from "./fleet_membership.ts";
import { changedSizing, movesAfter } from "./service_record_edits.ts";
import { type Plan, type PlanContext } from "./service_plan.ts";
import { planOf } from "./service_planner.ts";
import { trialAfterMove } from "./size_trial.ts";
import { dataText, type FoundFiles, refusal, stoppedText } from "./change_refusals.ts";
import { changedOn, isPinned, isPinnedTo, pinnedTo } from "./pinned_placement.ts";

/** A `cell move` between two nodes, given by id. */
export interface MoveRequest {
  readonly from: string;
  readonly to: string;
  readonly leavesData: boolean;
  readonly files: FoundFiles;
}

/** Returns a service's settings after a move. Throws like `ServiceChanges.move`. */
export function movedSizing(
  core: FleetState,
  plan: Plan,
  { from, to, leavesData, files }: MoveRequest,
  newId: () => VersionId,
): Sizing {
  const { service } = plan;
  const { context, self } = core;
  const source = context.membership.get(from);
  const target = context.membership.get(to);
  const refuse = (why: string): never => {
    throw refusal(`moving ${service} from ${source?.name ?? from} to ${target?.name ?? to}: ${why}`);
  };
  if (plan.size.keep === "every-node") refuse("it runs on every node. cell drain takes it off one");
  if (from === to) refuse("these are the same node");
  if (plan.copies?.candidates.length === 0) refuse(copyWaitText(plan, reachOf(context))!);
  if (!plan.ownShares.has(from)) {
    const names = [...plan.ownShares.keys()].map((id) => context.membership.get(id)!.name).sort();
    refuse(`it has no replica there. ${names.length === 0 ? "It runs nowhere" : `It runs on ${names.join(", ")}`}`);
  }
  const where = [...plan.size.where, ...plan.before?.size.where ?? []].filter((condition) => !isPin(condition));
  const reason = target?.isLive ? unfitness(target, where, [...plan.authors, self]) : `is ${NOT_REACHABLE}`;
  if (reason !== undefined) refuse(`${target?.name ?? to} ${reason}`);
  if (plan.copies !== undefined) {
    if (!areMutualManagers(source!, target!)) {
      refuse("its data is copied only between nodes that are managers of each other");
    }
    if (plan.size.isStopped && !hasUsableCopy(plan.reports.get(to))) refuse(stoppedText(service));
  } else if (!leavesData && (plan.dataNode === source || plan.reports.get(from)?.status.hasData)) {
    refuse(`${dataText(service, source!, files.get(from))}. --leave-data starts it ${filesAtTargetText(plan, to)}`);
  }
  if (isPinned(plan.size)) {
    if (plan.live.length === 0) {
      refuse(`its code and its secrets are only on ${source!.name}, which is ${NOT_REACHABLE}`);
    }
    if (plan.reports.get(to)?.status.isByHand) refuse(`${target!.name} has another service of this name`);
    return movedPins(plan, from, to, context);
  }
  const movesId = newId();
  const sharesWith = (moves: SizeRecord["moves"]) =>
    planOf({ ...plan, size: { ...plan.size, id: movesId, moves, movesId } }, context).ownShares;
  // For a service with a single replica, also exclude the other nodes that have its files. The placement would
  // otherwise prefer them to the move's target.
  const reports = isSingle(plan.size) ? [...plan.reports.values()] : [];
  const others = [...dataReportsOf(plan.size, reports), ...leftCopiesOf(plan.size, reports)];
  const left = others.map(({ node }) => node.id).filter((id) => id !== from && id !== to);
  const moves = plan.copies !== undefined
    ? [{ node: to, replicas: 1 }, { node: from, replicas: 0 }]
    : movesAfter(plan, from, to, leavesData ? left : [], sharesWith) ??
      refuse(`its record has room for the places of ${MOVES_MAX} nodes. Choose nodes with --where instead`);
  // In settings without `[cell.data]`, a move source means that its files are given up. A move of copies gives none up.
  const keepsSource = plan.copies !== undefined && plan.before?.size.hasCopies === false;
  const made = moves.filter((move) => !plan.size.moves.includes(move) && !(keepsSource && move.node === from));
  const trial = plan.size.trial && trialAfterMove(plan.size.trial, from, to, made, movesId);
  return { ...plan.size, moves, movesId, trial };
}

/**
 * Returns the settings with which this node runs a service without `[cell.data]` in place of its lost nodes. It drops the
 * user's conditions that this node does not meet. Throws FAILED_PRECONDITION if a live node has the service.
 */
export function takenOverSizing({ context, self }: FleetState, plan: Plan, newId: () => VersionId): Sizing {
  const { service, size } = plan;
  if (plan.live.includes(self.id)) return size;
  const refuse = (why: string): never => {
    throw refusal(`taking ${service} over: ${why}`);
  };
  const others = plan.live.map((id) => context.membership.get(id)!.name).sort();
  if (others.length > 0) refuse(`${nameList(others)} still has it. cell move takes it off a node`);
  const node = context.membership.get(self.id)!;
  const fitting = size.where.filter((one) =>
    !isPin(one) && (isMachineTerm(one) || !unmetCondition([one], node.labels))
  );
  const pin = { node: self.id, replicas: size.pinned[0]?.replicas ?? 1, isStopped: size.isStopped };
  const left = nodesWithWantedData(plan.reports).filter(({ id }) => id !== self.id);
  const moves = [{ node: self.id, replicas: 1 }, ...left.map(({ id }) => ({ node: id, replicas: 0 }))];
  const change = isPinned(size)
    ? pinnedTo({ where: fitting }, [pin])
    : { where: fitting, moves: moves.slice(0, MOVES_MAX), movesId: newId() };
  // The settings from before a trial would send it back to the lost nodes.
  const sizing = changedSizing(size, { ...change, trial: undefined });
  const reason = unfitness(node, sizing.where, [self]);
  return reason === undefined ? sizing : refuse(`${node.name} ${reason}`);
}

/** Gives the instances of a pinned service on `from` to `to`, also in the settings that a failed release brings back. */
function movedPins({ size, ownShares }: Plan, from: string, to: string, context: PlanContext): Sizing {
  const replicas = ownShares.get(from)! + (ownShares.get(to) ?? 0);
  const moved = (before: Sizing): Sizing => {
    if (!isPinnedTo(before, from)) return before;
    const both = changedSizing(before, changedOn(before, context, to, { replicas, isStopped: before.isStopped }));
    return changedSizing(both, changedOn(both, context, from, undefined));
  };
  const { trial } = size;
  const sizing = moved(size);
  return { ...sizing, trial: trial && { ...trial, keep: sizing.keep, before: moved(trial.before) } };
}
