import type {
  HolderState,
  KeptHolder,
  KeptService,
  LostChange,
  UndoneRelease,
  UnfitNode,
} from "../../service/agent_api/mod.ts";
import {
  compareText,
  formatPercentage,
  isMachineTerm,
  isMinority,
  minorityWarning,
  NOT_REACHABLE,
  SECOND,
  stageSuffix,
  sum,
} from "../../base/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";
import { attemptText } from "./attempt_codec.ts";
import { canaryOf, isCanaryStopped } from "./canary.ts";
import { oldSpeciesOf } from "./old_species.ts";
import { copyWaitText, hasUsableCopy, reachOf, usualReachOf } from "./copy_placement.ts";
import { forkedNodesOf } from "./data_placement.ts";
import { place } from "./placement.ts";
import { failsToRestart, type RolloutTracker } from "./rollout_tracker.ts";
import { fits, type MemberNode, obeys, unfitness } from "./fleet_membership.ts";
import { areChosenUp, attemptOf, hasPassed, isFirstTrial, type Plan, type PlanContext } from "./service_plan.ts";
import { replacedAtMs } from "./service_planner.ts";
import { SILENCE_MS_MAX } from "./rollout_waves.ts";
import { isPinned, isPinnedTo, isStoppedOn } from "./pinned_placement.ts";

const SILENT = `it has not reported for ${SILENCE_MS_MAX / SECOND} s`;

/** The status of a service, as commands show it. */
export interface ServiceStatusReport {
  readonly service: KeptService;
  /** Whether the service is stable, with no automatic change expected soon. */
  readonly isSettled: boolean;
}

type StateAndReason = readonly [state: HolderState, reason?: string];

/** Builds the user-facing status of a service from its plan and the nodes' reports. */
export function reportOf(plan: Plan, tracker: RolloutTracker, context: PlanContext): ServiceStatusReport {
  const { service: name, size, shares, reports, releases } = plan;
  const involved = [...context.membership.values()].filter(({ id, isLive, spec }) =>
    shares.has(id) || (isLive && spec !== undefined && reports.get(id)?.status.isHeld)
  );
  const holders = involved.map((node) => holderOf(node, plan, tracker, context)).sort(byNode);
  const isRollingOut = plan.trial !== undefined && tracker.rolloutResult(plan) === undefined;
  const oldSpecies = oldSpeciesOf(releases[0], releases).map(({ species, number }) => ({ species, release: number }));
  const canary = canaryOf(plan)?.share;
  const bundleNodes = bundleNodesOf(plan, context);
  const facts = {
    name,
    ...size.isStaged && { stage: stageSuffix(name) ?? "" },
    ...isPinned(size) && { isPinned: true as const },
    keep: size.keep,
    spread: size.spread,
    where: size.where.filter((condition) => !isMachineTerm(condition)),
    replaceAfterMs: size.replaceAfterMs === Infinity || isPinned(size) ? null : size.replaceAfterMs,
    minReplicas: size.minReplicas ?? null,
    maxReplicas: size.maxReplicas ?? null,
    isStopped: size.isStopped,
    wanted: shares.size > 0 || isPinned(size) ? plan.wanted : typeof size.keep === "number" ? size.keep : 1,
    up: sum(holders.map(({ up }) => up)),
    release: releases[0]?.number ?? null,
    isRollingOut,
    releases: releases.map(({ id, number, species, package: sha256, createdAtMs, again }) => (
      { id, number, species, package: sha256, createdAt: new Date(createdAtMs), again: again === 0 ? null : again }
    )),
    ...oldSpecies.length > 0 && { oldSpecies },
    ...canary !== undefined && { canary },
    undone: undoneOf(plan),
    holders,
    byHand: takenOverOn(plan),
    unfit: unfitOf(plan, context),
    ...bundleNodes.length > 0 && { bundleNodes },
    conflicts: conflictsOf(plan, context),
  };
  const isComing = holders.some(({ state }) => state === "waiting" || state === "starting");
  const isGoing = (areChosenUp(plan) || releases.length === 0) && context.nowMs < tracker.surplusEndsAtMs &&
    holders.some(({ nodeId, state, wanted }) =>
      state === "leaving" || (state === "up" && reports.get(nodeId)!.status.replicas > wanted)
    );
  // A service that stops being `exactly-one` gains replicas only once the roll-out's result is in its code record.
  const isGrowing = !isRollingOut && size.trial !== undefined && size.trial.keep !== size.keep &&
    context.nowMs < tracker.silenceEndsAtMs;
  const isCopying = plan.copies?.isMoving === true && plan.live.some((id) => reports.get(id)!.status.hasLease);
  const isOwnerAwaited = lacksFirstOwner(plan) && context.nowMs < tracker.silenceEndsAtMs;
  const copying: KnownFinding[] = isCopying
    ? [{ code: "data-moving", text: `its data is being copied to ${plan.copies!.target?.name ?? "a node that fits"}` }]
    : [];
  const forks = forkFindingsOf(plan);
  const wait = size.isStopped ? undefined : waitText(plan, context);
  const findings = [...findingsOf(facts, plan, context), ...copying, ...forks];
  const service = {
    ...facts,
    ...(plan.dataNode !== undefined && { waitsFor: plan.dataNode.name }),
    ...(size.hasCopies && releases.length > 0 && { copies: copiesOf(plan) }),
    fileProblems: [...wait === undefined ? [] : [wait], ...forks.map(({ text }) => text)],
    problems: findings.map(({ text }) => text),
    ...findings.length > 0 && { findings },
    notes: [...notesOf(facts, plan, context), ...misfitNotesOf(plan), ...orphanNotesOf(plan, context)],
  };
  return { service, isSettled: !isComing && !isGoing && !isGrowing && !isCopying && !isOwnerAwaited };
}

/** Whether only followers have reported copies of a new service. Their statuses can arrive before the owner's. */
function lacksFirstOwner(plan: Plan): boolean {
  return isFirstTrial(plan) && plan.copies?.candidates.length === 0 &&
    plan.reports.values().every(({ status }) => status.copy?.state !== "owner");
}

/** The nodes that get no replica of a service, and why. */
export function unfitOf({ size, authors }: Pick<Plan, "size" | "authors">, context: PlanContext): UnfitNode[] {
  return [...context.membership.values()].flatMap((node) => {
    if (isPinned(size) && !isPinnedTo(size, node.id)) return [];
    const absence = context.hasBundles?.(node.id) ? "is reached only by bundles" : `is ${NOT_REACHABLE}`;
    const reason = node.isLive ? unfitness(node, size.where, authors) : absence;
    return reason === undefined ? [] : [{ node: node.name, reason }];
  }).sort(byNode);
}

/** The sorted names of the nodes that may run a service, and that only bundles reach. */
export function bundleNodesOf(plan: Pick<Plan, "size" | "authors">, context: PlanContext): string[] {
  return [...context.membership.values()]
    .filter((node) => !node.isLive && context.hasBundles?.(node.id) && fits(node, plan))
    .map(({ name }) => name).sort();
}

/**
 * Returns a message that explains why a service waits for the node with its files, and how to start without them;
 * undefined if it is not waiting.
 */
export function waitText(plan: Plan, context: PlanContext): string | undefined {
  const { service, size, dataNode } = plan;
  if (dataNode === undefined || dataNode.isLive) return copyWaitText(plan, reachOf(context));
  const live = [...context.membership.values()].filter((node) => node.isLive && fits(node, plan));
  const [other] = place({ service, spread: size.spread, pins: [] }, live, 1, context.sha256);
  const command = other === undefined
    ? `cell deploy FILE --name ${service} --where LABEL=VALUE`
    : `cell move ${service} ${dataNode.name} ${context.membership.get(other)!.name}`;
  const files = filesAtTargetText(plan, other);
  const advice = minorityWarning(reachOf(context)) ?? `To start it ${files}: ${command} --leave-data`;
  return `it waits for ${dataNode.name}, which is away and has its files. ${advice}`;
}

/**
 * Returns the end of a message about a service that moves away from its files: it starts "without them", or with the
 * files that node `target` already has.
 */
export function filesAtTargetText({ reports }: Plan, target: string | undefined): string {
  const report = target === undefined ? undefined : reports.get(target);
  return report?.status.hasData ? `with the other files that ${report.node.name} has` : "without them";
}

function copiesOf({ reports }: Plan): NonNullable<KeptService["copies"]> {
  return [...reports.values()].filter(({ status }) => status.copy !== undefined).map((report) => {
    const { name, id, isLive } = report.node;
    return { node: name, nodeId: id, isLive, isCurrent: hasUsableCopy(report) };
  }).sort(byNode);
}

function forkFindingsOf(plan: Plan): KnownFinding[] {
  const { service, dataNode } = plan;
  return forkedNodesOf(plan).map(({ name }) => name).sort().map((name) => ({
    code: "files-forked",
    subject: name,
    text: `two sets of its files have taken writes: it uses those on ${dataNode!.name}, and not those on ${name}. ` +
      `Copy what you need, then take data/${service} away on ${name}. To use that set instead: ` +
      `cell move ${service} ${dataNode!.name} ${name} --leave-data`,
  }));
}

/** Returns a note if the service stays with its files on a node whose labels or capacity no longer qualify. */
function misfitNotesOf({ dataNode, copies, size, authors }: Plan): string[] {
  const node = copies?.isMoving === false ? copies.candidates[0] : dataNode;
  const reason = node?.isLive ? unfitness(node, size.where, authors) : undefined;
  return reason === undefined ? [] : [`it stays with its files on ${node!.name}, which ${reason}`];
}

function holderOf(node: MemberNode, plan: Plan, tracker: RolloutTracker, context: PlanContext): KeptHolder {
  const { nowMs } = context;
  const { status, isFresh = false } = plan.reports.get(node.id) ?? {};
  const [state, reason] = stateOf(node, plan, tracker, nowMs);
  const replacedInMs = replacedAtMs(plan, node) - nowMs;
  return {
    node: node.name,
    nodeId: node.id,
    state,
    reason: (node === plan.dataNode && waitText(plan, context)) || reason || null,
    wanted: plan.shares.get(node.id) ?? 0,
    up: isFresh ? status!.up : 0,
    release: status?.number || null,
    hasData: status?.hasData ?? false,
    isTakenOver: status?.isTakenOver ?? false,
    replacedInMs: state === "missing" && replacedInMs !== Infinity ? Math.max(replacedInMs, 0) : null,
  };
}

function stateOf(node: MemberNode, plan: Plan, tracker: RolloutTracker, nowMs: number): StateAndReason {
  const { size, releases, authors } = plan;
  const isInterrupted = isCanaryStopped(plan);
  const release = releases[Number(isInterrupted)];
  if (!node.isLive) return ["missing"];
  const nonManager = authors.find((author) => !obeys(node, author));
  if (nonManager !== undefined) return ["skipped", `it does not have ${nonManager.name} among its managers`];
  const share = plan.shares.get(node.id);
  const report = plan.reports.get(node.id);
  const attempt = attemptOf(report, release);
  const isFailedSubstitute = share === undefined && attempt?.state === "skipped" && report!.status.number === 0;
  if (isFailedSubstitute && !areChosenUp(plan)) return ["skipped", attempt.reason];
  if (share === undefined || (plan.copies?.isMoving && plan.before && report!.status.up > 0)) return ["leaving"];
  const isLate = nowMs >= tracker.silenceEndsAtMs;
  // Ignore `isLeaving` for a node that was chosen for its data copy: it wrote this status before it was chosen.
  if (plan.copies !== undefined && report!.status.isLeaving && !isLate) return ["waiting"];
  // Ignore an attempt that failed under earlier settings, because the node is retrying it.
  if (attempt !== undefined && report!.status.size === size.id) {
    return attempt.state === "standby"
      ? [isLate ? "skipped" : "waiting", attempt.reason]
      : [attempt.state, attemptText(attempt)];
  }
  if (!hasPassed(report, release) || report!.status.size !== size.id) {
    const isSilent = plan.silent?.has(node.id) ||
      (plan.trial === undefined || isInterrupted ? isLate : tracker.release.silent.has(node.id));
    return isSilent ? ["skipped", SILENT] : ["waiting"];
  }
  const { restarts, isSettled, replicas } = report!.status;
  if (restarts !== size.restarts && tracker.restart.silent.has(node.id)) return ["skipped", SILENT];
  if (restarts !== size.restarts && (isSettled || !tracker.restart.hasBegun(node.id))) {
    const failing = plan.live.flatMap((id) => plan.reports.get(id) ?? []).find((one) => failsToRestart(one, size));
    return failing === undefined ? ["waiting"] : ["skipped", `its restart waits for that of ${failing.node.name}`];
  }
  return [!isSettled || replicas < share ? "starting" : isStoppedOn(size, node.id) ? "stopped" : "up"];
}

/**
 * Describes the undone release, if any. Prefers the reason in the failing node's report, which is less truncated than
 * the code record's.
 */
function undoneOf({ code, failure, reports }: Plan): UndoneRelease | null {
  if (failure !== undefined) {
    return { release: code.lastNumber, node: failure.node.name, reason: failure.status.attempt!.reason };
  }
  if (code.failure === undefined) return null;
  const { node, reason } = code.failure;
  const told = [...reports.values()].find((report) => report.node.name === node)?.status.attempt;
  return { release: code.lastNumber, node, reason: told?.release === code.id ? told.reason : reason };
}

function conflictsOf({ service, code, size }: Plan, { records }: PlanContext): LostChange[] {
  return ([["code-conflict", code.id], ["size-conflict", size.id]] as const).flatMap(([kind, current]) => {
    const conflict = records.table.get(kind, service)?.body;
    return conflict?.winner === current
      ? [{ node: conflict.node, change: conflict.change, at: new Date(conflict.atMs) }]
      : [];
  });
}

type Facts = Omit<KeptService, "problems" | "notes">;

function findingsOf(
  { keep, holders, unfit, release, isRollingOut, canary, undone, byHand }: Facts,
  plan: Plan,
  context: PlanContext,
): KnownFinding[] {
  if (release === null) {
    return undone === null || byHand.length > 0
      ? []
      : [{ code: "no-release", text: `no release runs: release ${undone.release} failed on ${undone.node}` }];
  }
  if (plan.shares.size === 0) return isPinned(plan.size) ? [] : [unplacedFinding(unfit, plan, context)];
  // A minority seldom reaches the store, which grants the lease.
  const cause = keep === "exactly-one" && isMinority(usualReachOf(context)) ? { causedBy: absentNodesOf(context) } : {};
  const ofNodes = holders.flatMap((holder): KnownFinding[] => {
    const { node, state, reason, replacedInMs, up, release: runs } = holder;
    const about = (
      code: KnownFinding["code"],
      text: string,
    ): KnownFinding[] => [{ code, subject: node, text, ...state !== "failed" && cause }];
    const because = reason === null ? "" : `: ${reason.split("\n")[0]}`;
    const old = runs === null || runs === release || up === 0 ? "" : ` and runs release ${runs}`;
    const then = keep === "every-node" ? "no longer waited for" : "replaced";
    const replaced = replacedInMs === null ? "and is waited for" : `${then} in ${Math.ceil(replacedInMs / SECOND)} s`;
    if (state === "missing") {
      const code = reason === null ? "replica-missing" : "files-awaited";
      return [{ code, subject: node, causedBy: [node], text: reason ?? `${node} is missing, ${replaced}` }];
    }
    if (state === "skipped") return about("replica-skipped", `${node} is skipped${old}${because}`);
    if (state === "failed") return about("replica-failed", `${node} fails on release ${release}${old}${because}`);
    if (onlyDrains(holder, plan)) return [];
    const isTold = (state === "waiting" || state === "starting") && (!isRollingOut || reason !== null);
    return isTold ? about("replica-starting", `${node} is ${state}${because}`) : [];
  });
  return isRollingOut ? [rolloutFinding(release, canary), ...ofNodes] : ofNodes;
}

/** Commands wait for a node whose surplus instances are ending, but scaling in is no fault. */
function onlyDrains({ nodeId, state, reason, wanted }: KeptHolder, { reports }: Plan): boolean {
  const status = reports.get(nodeId)?.status;
  return state === "starting" && reason === null && status?.isDraining === true && status.replicas >= wanted;
}

/** Says why no node has a replica. */
function unplacedFinding(unfit: readonly UnfitNode[], plan: Plan, context: PlanContext): KnownFinding {
  const causedBy = absentNodesOf(context);
  const wait = copyWaitText(plan, reachOf(context));
  if (wait !== undefined) {
    const withCopy = copiesOf(plan).map(({ node }) => node);
    return { code: "files-awaited", causedBy: causedBy.filter((node) => withCopy.includes(node)), text: wait };
  }
  const reasons = unfit.map(({ node, reason }) => `${node} ${reason}`).join(", ");
  return { code: "no-node-fits", causedBy, text: `no node fits: ${reasons}` };
}

function absentNodesOf({ membership }: PlanContext): string[] {
  return [...membership.values()].filter(({ isLive }) => !isLive).map(({ name }) => name).sort();
}

function rolloutFinding(release: number, canary: number | undefined): KnownFinding {
  if (canary === undefined) return { code: "rolling-out", text: `release ${release} rolls out` };
  const text = `release ${release} is a canary with ${formatPercentage(canary)} of the calls`;
  return { code: "canary-running", text };
}

function notesOf(
  { undone, release, conflicts, holders, byHand }: Facts,
  plan: Plan,
  { membership }: PlanContext,
): string[] {
  const all = [...plan.reports.values()].sort((one, other) => (one.node.name < other.node.name ? -1 : 1));
  const forked = forkedNodesOf(plan);
  const unused = all.filter(({ status }) => !status.isHeld && status.hasData && !status.isByHand && release !== null)
    .filter(({ status }) => plan.copies === undefined || status.copy === undefined)
    .filter(({ node }) => !plan.shares.has(node.id) && !forked.includes(node)).map(({ node }) => node.name);
  const namesakes = all.filter(({ node, status }) =>
    status.isByHand && isPinned(plan.size) && !plan.shares.has(node.id)
  )
    .map(({ node }) => node.name);
  const byHandText = release === null ? "still a node's own service" : "taken over from a node's own service";
  // Assume that a user deleted the files if their node is live and reports none. Files on a removed node are still
  // reported.
  const isDeletedOn = (name: string): boolean =>
    membership.values().some((node) => node.isLive && node.name === name) &&
    !all.some(({ node, status }) => node.name === name && status.hasData);
  const empty = all.filter(({ node, status }) =>
    node.isLive && status.emptyAfter !== "" && !isDeletedOn(status.emptyAfter)
  );
  return [
    ...(undone === null || (release === null && byHand.length === 0)
      ? []
      : [`release ${undone.release} was undone: it failed on ${undone.node}`]),
    ...isPinned(plan.size) && release !== null && plan.shares.size === 0 ? [noNodeText(plan)] : [],
    ...conflicts.map(({ node, change }) => `${change} of ${node} lost against a change made at the same time`),
    ...empty.map(({ node, status }) => `${node.name} started without the data on ${status.emptyAfter}`),
    ...holders.filter(({ state }) => state === "leaving").map(({ node }) =>
      `${node} hands the service over when the new instances are up`
    ),
    ...namesakes.map((node) =>
      `${node} has a service of this name as its own, which gets calls too: cell health --all`
    ),
    ...(unused.length === 0 ? [] : [`files in data/ on ${unused.join(", ")} are not in use`]),
    ...(byHand.length === 0 ? [] : [`${byHandText} on ${byHand.join(", ")}`]),
  ];
}

/**
 * Returns a note if the signer of a service's record was removed from the cluster and no other node has re-signed it.
 * Nodes that do not have the record yet reject it.
 */
function orphanNotesOf({ service, code }: Plan, { records }: PlanContext): string[] {
  const signers = (["code", "size"] as const).flatMap((kind) => records.table.get(kind, service)?.writer ?? []);
  const removed = signers.find((id) => records.writers.get(id)?.isVouched !== true);
  if (removed === undefined || code.releases.length === 0) return [];
  return [
    `${records.nameOf(removed)} has changed it and was removed: new nodes get it after a manager deploys it again`,
  ];
}

/** The names of the nodes that have the service as their own. */
function takenOverOn({ reports }: Plan): string[] {
  return [...reports.values()].filter(({ status }) => status.isTakenOver).map(({ node }) => node.name).sort();
}

function byNode(one: { node: string }, other: { node: string }): number {
  return compareText(one.node, other.node);
}

/** Says why a pinned service runs nowhere. It is no fault, since a user has removed the node. */
function noNodeText({ service, reports }: Plan): string {
  const withFiles = reports.values().find(({ node, status }) => node.isLive && status.hasData)?.node.name;
  return withFiles === undefined
    ? "its node has left the cluster. To start it anew, run cell rm and deploy it again"
    : `its node has left the cluster. To start it with the files on ${withFiles}, run there: cell data takeover ${service}`;
}
