import { MS, SECOND, unmetCondition } from "../../base/mod.ts";
import { beforeReleaseTurn } from "./before_release_turn.ts";
import { canaryOf, isCanaryStopped, lacksBaseline, observeMsOf } from "./canary.ts";
import { oldSpeciesOf } from "./old_species.ts";
import { moveTargetOf } from "./copy_placement.ts";
import { isMoveSource, isTakenOff, isWaitingForFiles } from "./data_placement.ts";
import { PendingAction } from "./pending_action_retry.ts";
import { ExactlyOneFailureBackoff } from "./exactly_one_failure_backoff.ts";
import type { Canary, Ending, FleetLeases, LocalState, Order, SupervisorPort } from "./supervisor_interface.ts";
import {
  type Attempt,
  EMPTY_STATUS,
  HOOK_OWED,
  isSingle,
  NO_VERSION,
  type NodeStatus,
  type Release,
} from "./record_types.ts";
import type { Sha256 } from "./placement.ts";
import { RollingRestartTracker } from "./rolling_restart_tracker.ts";
import { RolloutTracker } from "./rollout_tracker.ts";
import { type MemberNode, obeysAll } from "./fleet_membership.ts";
import {
  areChosenReady,
  areChosenUp,
  attemptOf,
  isFirstTrial,
  isHeard,
  isUndoneRelease,
  nodesWithData,
  partOf,
  type Plan,
} from "./service_plan.ts";
import { MISMATCH_TEXT, mismatchOf } from "./settings_repair.ts";
import { StandInWatch } from "./stand_in_watch.ts";
import { isStranded } from "./substitute_nodes.ts";
import { isPinned, isStoppedOn } from "./pinned_placement.ts";

/**
 * Surplus replicas stop once all chosen nodes have been up for this long. By then callers know the new instances, and
 * two nodes that each believe the other is chosen have seen each other's status.
 */
export const SURPLUS_MS = 2 * SECOND;
/**
 * How long a node that runs no release waits for its roll-out wave. After that, it runs the previous release in the
 * meantime.
 */
export const EMPTY_WAIT_MS = 10 * SECOND;
/**
 * The poll intervals for a changing service and for a stable one. Polling is needed because files in `data/` can vanish
 * without an event.
 */
const BUSY_POLL_MS = 100 * MS;
const IDLE_POLL_MS = 10 * SECOND;
/**
 * With more than `services`, both intervals grow in proportion, up to `factorMax` times. The polls of 200 services would
 * otherwise take 3 % of a core at rest, and a whole core while a new agent adopts their workers.
 */
const CROWDED = { services: 25, factorMax: 6 };

/** The dependencies of a `ServiceReconciler`. */
export interface ReconcilerOptions {
  readonly host: SupervisorPort;
  readonly leases: FleetLeases;
  readonly sha256: Sha256;
  steadyMs(): number;
  wallMs(): number;
  /** The number of services that this node reconciles. */
  serviceCount(): number;
  /** Asks for another `step` of a service. */
  requestReconcile(service: string): void;
}

/** The inputs of one reconciliation step. */
interface StepInput {
  readonly plan: Plan;
  readonly self: MemberNode;
  readonly local: LocalState | undefined;
  /** The status that this node published last. */
  readonly before: NodeStatus;
}

/** Reconciles this node's instances of one service with the plan, and reports the progress. */
export class ServiceReconciler {
  readonly tracker = new RolloutTracker();
  readonly standInWatch: StandInWatch;
  /** When the next `step` is due if nothing else triggers one. */
  nextAtMs = Infinity;
  readonly #action: PendingAction;
  /**
   * `#upSinceMs` is when this node's surplus replicas became unneeded, usually because all chosen nodes were up.
   * `#waitsSinceMs` is when this node began waiting for its turn in a roll-out.
   */
  #upSinceMs = Infinity;
  #waitsSinceMs = Infinity;
  #firstStepMs: number | undefined;
  readonly #restarts = new RollingRestartTracker();
  readonly #leaseBackoff = new ExactlyOneFailureBackoff();
  /**
   * The state of the `before_release` hook in the last order to the supervisor. `#turns` increments to force a new
   * order when that state changes.
   */
  #orderedTurn: Order["beforeRelease"];
  #turns = 0;
  #wantsLease: boolean | undefined;
  /** Whether this node may still have logs of the service, which must be deleted after `cell rm`. */
  #hasLeftLogs = false;
  /**
   * The nodes that had the service's files at the last step. Remembered because a removed node's status is gone by the
   * time its replacement starts.
   */
  #withData: readonly MemberNode[] = [];

  constructor(private readonly service: string, private readonly options: ReconcilerOptions) {
    this.#action = new PendingAction(options.steadyMs, () => options.requestReconcile(service));
    this.standInWatch = new StandInWatch(service, options);
  }

  /** Applies the plan on this node. Returns the node's status, or undefined if it has nothing to report. */
  step(plan: Plan, self: MemberNode, local: LocalState | undefined): NodeStatus | undefined {
    const nowMs = this.options.steadyMs();
    this.#firstStepMs ??= nowMs;
    const own = plan.reports.get(self.id)?.status;
    const isStopped = isStoppedOn(plan.size, self.id);
    const ownPlan = isStopped ? { ...plan, size: { ...plan.size, isStopped } } : plan;
    const input = { plan: ownPlan, self, local, before: own ?? EMPTY_STATUS };
    this.tracker.follow(plan, nowMs);
    this.standInWatch.step(plan, self.id);
    this.nextAtMs = Math.min(plan.nextAtMs, this.tracker.nextAtMs, this.standInWatch.nextAtMs);
    const status = this.#withCopy(input, this.#act(input, nowMs));
    // Ignore an attempt at any release but the current one when choosing the poll interval. The status still reports a
    // failed release's attempt while the previous release is restored.
    const attempt = status.attempt?.release === plan.releases[0]?.id ? status.attempt : undefined;
    const isBusy = attempt === undefined ? local?.isSettled === false : attempt.state === "starting";
    const factor = Math.min(Math.max(1, this.options.serviceCount() / CROWDED.services), CROWDED.factorMax);
    const pollMs = isBusy && local?.isHeldBack === false ? BUSY_POLL_MS : IDLE_POLL_MS;
    if (local !== undefined || status.hasData) this.#wakeAt(nowMs + factor * pollMs);
    if (!this.#action.isRunning) this.#wakeAt(this.#action.retryAtMs);
    this.#withData = nodesWithData(plan);
    const hasNews = status.isHeld || status.isTakenOver || status.hasData || status.isByHand || status.copy;
    return own !== undefined || hasNews ? status : undefined;
  }

  #withCopy({ plan: { size }, self, before }: StepInput, status: NodeStatus): NodeStatus {
    const copy = this.options.leases.copyOf?.(this.service);
    const hasArrived = status.hasLease && status.up > 0 && moveTargetOf(size) === self.id;
    // A power cut may have taken all files. The service must still wait for this node to recover them.
    const hasData = status.hasData || (status.isHeld && this.options.leases.isInterrupted?.(this.service) === true);
    return { ...status, copy, hasData, arrivedBy: hasArrived ? size.movesId : before.arrivedBy };
  }

  #act(input: StepInput, nowMs: number): NodeStatus {
    const { plan, self, local, before } = input;
    const isChosen = plan.shares.has(self.id);
    const isObeyed = obeysAll(self, plan.authors);
    const isByHand = local?.active === NO_VERSION && local.candidate === undefined;
    // Request or release the lease only if the service's records come from this node's managers. Otherwise the running
    // instance keeps its lease.
    if (isObeyed) this.#wantLease(input);
    if (isObeyed) this.#tidy(input);
    if (isObeyed && !isChosen && this.#awaitsRetry(input, nowMs)) return this.#status(input, before);
    // A node's own service may only share its name with one that is pinned to other nodes.
    const isSpared = (plan.releases.length === 0 || (isPinned(plan.size) && !isChosen)) && isByHand && !local.canGoBack;
    if (!isObeyed || (!isChosen && local === undefined) || isSpared) {
      this.#action.reset();
      if (local?.isHeldBack) this.options.host.resume(this.service);
      // Keep reporting a removed service as present until its last process has exited.
      const isGone = (local === undefined && !this.#action.isRunning) || isByHand;
      return isGone ? this.#givenUp(input) : this.#status(input, before);
    }
    if (plan.releases.length === 0) return this.#remove(input, plan.code.phase === "removed" ? "removed" : "undone");

    const hasSurplus = local !== undefined && local.replicas > (plan.shares.get(self.id) ?? -1);
    // Also stop a replica while the service waits for its files: its writes would be hidden when the older files
    // return.
    const isUnneeded = hasSurplus && (areChosenUp(plan) || (isWaitingForFiles(plan) && !isFirstTrial(plan)));
    this.#upSinceMs = isUnneeded ? Math.min(this.#upSinceMs, nowMs) : Infinity;
    // A new agent's plan lacks the extra instances until the autoscaler has found them.
    const lacksExtras = hasSurplus && plan.size.policy.length > 0 &&
      !this.#hasCome(this.#firstStepMs! + SURPLUS_MS, nowMs);
    // A pinned service shrinks on each node by itself, so there is no other node to wait for.
    const mayEnd = (isChosen && isPinned(plan.size) && !lacksExtras) ||
      this.#hasCome(this.#upSinceMs + SURPLUS_MS, nowMs);
    if (!isChosen && mayEnd && !isFirstTrial(plan)) return this.#remove(input, "moved");
    // A node that the placement did not choose, and whose release has failed or left the history, has no release to
    // fall back to. Its instances keep serving until the chosen nodes are up, but stop at once if those nodes need the
    // lease.
    const isStray = !isChosen && !isByHand && hasStrayRelease(input);
    if (isStray && (local!.up === 0 || before.hasLease || plan.size.keep === "exactly-one")) {
      return this.#remove(input, "moved");
    }
    const release = !isChosen && (isByHand || isStray || this.#upSinceMs !== Infinity)
      ? undefined
      : this.#releaseFor(input, nowMs);
    if (release !== undefined) return this.#run(input, this.#orderOf(input, release, mayEnd));
    this.#action.reset();
    return this.#status(input, { ...before, attempt: undefined });
  }

  /**
   * Whether this node has failed as a substitute, and no able node is left. It then reports its failure until the retry
   * time. If it forgot the failure, the plan would choose it again at once.
   */
  #awaitsRetry({ plan, local, before }: StepInput, nowMs: number): boolean {
    const { retryAtMs } = this.#action;
    const [release] = plan.releases;
    if (local !== undefined || retryAtMs === Infinity || nowMs >= retryAtMs) return false;
    if (before.attempt?.release !== release?.id || before.size !== plan.size.id) return false;
    const isUnable = (id: string): boolean => {
      const report = plan.reports.get(id);
      return !isHeard(report) || isStranded(report!.status, attemptOf(report, release));
    };
    return plan.stranded.length === 0 && plan.shares.keys().some(isUnable);
  }

  /** Cleans up the saved copy of the node's own service after a successful takeover, and old logs after `cell rm`. */
  #tidy({ plan, self, local }: StepInput): void {
    const { host } = this.options;
    if (local?.canGoBack && plan.releases.length > 0 && !isFirstTrial(plan)) host.endTakeover(this.service);
    const isRemoved = plan.code.phase === "removed";
    if (isRemoved && this.#hasLeftLogs && local === undefined) host.remove(this.service, "removed", () => {});
    this.#hasLeftLogs = !isRemoved && plan.reports.has(self.id);
  }

  /**
   * Returns the release that this node should run now; undefined if it should change nothing until its roll-out wave
   * begins.
   */
  #releaseFor(input: StepInput, nowMs: number): Release | undefined {
    const { plan, self, local } = input;
    const { trial, releases: [newest, fallback] } = plan;
    // If the new release moves the data to another node, run the previous release here: this node may be unable to run
    // the new one.
    const isLeft = plan.copies !== undefined && plan.before !== undefined &&
      unmetCondition(plan.size.where, self.labels) !== undefined && (plan.copies.isMoving || !plan.shares.has(self.id));
    if (isLeft || isCanaryStopped(plan)) return fallback;
    if (trial === undefined || plan.size.isStopped || this.#hasTrialBegun(input)) {
      this.#waitsSinceMs = Infinity;
      const canary = this.#ownCanary(input);
      return canary !== undefined && lacksBaseline(canary, local) ? fallback : newest;
    }
    this.#waitsSinceMs = Math.min(this.#waitsSinceMs, nowMs);
    if (local !== undefined && !local.isHeldBack) {
      // During a canary, start the previous release even if it is stopped on this node, because the roll-out will not
      // reach this node for a long time.
      const mayRun = !local.isStopped || plan.code.canary !== undefined;
      return local.active === fallback?.id && mayRun ? fallback : undefined;
    }
    if (plan.before?.shares.has(self.id) === false && local?.active !== fallback?.id) return undefined;
    return this.#hasCome(this.#waitsSinceMs + EMPTY_WAIT_MS, nowMs) ? fallback : undefined;
  }

  /** Whether the roll-out of the release on trial, which proceeds in waves of nodes, has reached this node. */
  #hasTrialBegun({ plan: { trial }, self, local, before }: StepInput): boolean {
    return [local?.active, local?.candidate, before.attempt?.release].includes(trial?.id) ||
      this.tracker.release.hasBegun(self.id);
  }

  /** Returns the service's canary if this node has to run it. */
  #ownCanary(input: StepInput): Canary | undefined {
    return !input.plan.size.isStopped && this.#hasTrialBegun(input) ? canaryOf(input.plan) : undefined;
  }

  #orderOf(input: StepInput, release: Release, mayShrink: boolean): Order {
    const { plan, self, local, before } = input;
    const { size } = plan;
    const canary = this.#ownCanary(input);
    // On a node that runs the canary, keep at least one instance of the previous release, with which the canary is
    // compared.
    const least = Number(canary !== undefined);
    // During a roll-out, the previous release runs with its own settings. The exception is `exactly-one`: if the new
    // release needs the lease, so does the previous one.
    const own = release === plan.trial ? plan : plan.before ?? plan;
    const { where, hasCopies, isOnePerNode, minReplicas, maxReplicas, idleMs } = own.size;
    const share = Math.max(own.shares.get(self.id) ?? 0, least);
    const isLeased = size.keep === "exactly-one";
    const shareMax = isOnePerNode ? 1 : Infinity;
    const replicas = isLeased ? 1 : Math.min(mayShrink ? share : Math.max(share, local?.replicas ?? 0), shareMax);
    const part = (count: number): number => partOf(own, count, self.id, this.options.sha256);
    const isRunning = local !== undefined && !local.isStopped && !local.isHeldBack && local.active === release.id;
    const owesRestart = this.#restarts.isDue(size.restarts, isRunning && before.isHeld ? before.restarts : undefined);
    const isStopped = size.isStopped || this.#isMismatched(plan, release) ||
      (isLeased && !this.options.leases.holds(this.service));
    return {
      release,
      beside: oldSpeciesOf(release, plan.releases),
      canary: release === plan.trial ? canary : undefined,
      where,
      hasCopies,
      observeMs: release === plan.trial ? observeMsOf(plan) : 0,
      replicas,
      minReplicas: minReplicas === undefined || (isLeased && minReplicas > 0)
        ? undefined
        : Math.max(part(minReplicas), least),
      maxReplicas: maxReplicas === undefined ? undefined : Math.max(part(maxReplicas), replicas, 1),
      idleMs,
      isStopped,
      isLeased,
      isFailover: isLeased && release !== plan.trial &&
        !plan.reports.values().some(({ isFresh, status }) => isFresh && status.hasLease),
      isRestart: owesRestart && !isStopped && this.tracker.restart.hasBegun(self.id),
      beforeRelease: beforeReleaseTurn(plan, release, { self: self.id, local, silent: this.tracker.release.silent }),
    };
  }

  #run(input: StepInput, order: Order): NodeStatus {
    const { plan, local, before } = input;
    const { size } = plan;
    const { release } = order;
    const isPending = local?.awaitingBeforeRelease?.includes(release.id) === true;
    // Repeat the order to the supervisor when the state of the `before_release` hook changes, but only while the
    // release waits for that hook. Repeating the order later would reinstall a failed release.
    const turn = isPending && order.beforeRelease !== this.#orderedTurn ? ++this.#turns : this.#turns;
    const key = JSON.stringify([
      { ...order, observeMs: 0, canary: undefined, isFailover: undefined, beforeRelease: turn },
      local?.active,
      order.isRestart && size.restarts,
    ]);
    const action = this.#action;
    // Changing the action's goal cancels its retry delay. So new settings, or a stop after a lost lease, take effect at
    // once.
    action.setGoal(`${release.id} ${size.id} ${order.isStopped && local?.isStopped === false}`);
    if (action.isDone(key)) this.#judge(order, input);
    action.run(key, (done) => {
      this.#orderedTurn = order.beforeRelease;
      this.options.host.carryOut(this.service, order, (trouble) => {
        if (trouble === undefined && order.isRestart) this.#restarts.begin(size.restarts, local?.up === 0);
        done(trouble);
      });
    });
    const isDone = action.isDone(key);
    const hadPassed = before.isHeld && before.release === release.id && before.attempt?.release !== release.id;
    const isRunning = local?.active === release.id && !local.isHeldBack && (!isPending || size.isStopped) &&
      (hadPassed || (isDone && local.isUp));
    const isStandby = order.isStopped && !size.isStopped && isDone;
    const preparation = order.isStopped && !size.isStopped ? this.#preparationReason(plan, release) : undefined;
    const progress: Omit<Attempt, "release"> | undefined = preparation !== undefined
      ? { state: "starting", reason: preparation }
      : isStandby && this.options.leases.isReplacing?.(this.service)
      ? { state: "starting", reason: "a restore or a push is replacing its data" }
      : isStandby
      ? { state: "standby", reason: this.#standbyReason(plan, release) }
      : isRunning
      ? undefined
      : { state: "starting", reason: "", hook: order.beforeRelease };
    const nowMs = this.options.steadyMs();
    if (!order.isStopped) this.#leaseBackoff.note(plan, action.failure, nowMs);
    const state = this.#trialFailure(input, release) ?? action.failure ?? this.#leaseBackoff.recall(plan, nowMs) ??
      progress;
    const hasApplied = isDone || state !== undefined;
    const owed = isPending ? HOOK_OWED : undefined;
    const told = { attempt: state ? { ...state, release: release.id } : owed, restarts: this.#restarts.done };
    return this.#status(input, { ...before, ...told, size: hasApplied ? size.id : before.size });
  }

  /** See settings_repair.ts. */
  #isMismatched(plan: Plan, release: Release): boolean {
    return release === plan.releases[0] && mismatchOf(plan, this.options.host) !== undefined;
  }

  /** Returns why this node's copy is not ready, if the node has yet to recover or verify it; see owner_recovery.ts. */
  #preparationReason(plan: Plan, release: Release): string | undefined {
    const { leases } = this.options;
    if (this.#isMismatched(plan, release) && leases.isInterrupted?.(this.service)) {
      return `its data's owner was interrupted, and ${this.#standbyReason(plan, release)}`;
    }
    return leases.isPreparing?.(this.service) ? "it verifies its copy of the data" : undefined;
  }

  #standbyReason(plan: Plan, release: Release): string {
    if (this.#isMismatched(plan, release)) return `${MISMATCH_TEXT}. If that lasts, deploy it with [cell.data]`;
    return this.options.leases.problem(this.service) ?? "";
  }

  /** See `FleetLeases.trialFailure`. Only the chosen node's data matters. */
  #trialFailure({ plan, self }: StepInput, release: Release): Omit<Attempt, "release"> | undefined {
    if (release !== plan.trial || !plan.shares.has(self.id)) return undefined;
    const reason = this.options.leases.trialFailure?.(this.service);
    return reason === undefined ? undefined : { state: "failed", reason };
  }

  /** Checks the result of an order that the supervisor has started, and records its success or failure. */
  #judge({ release, replicas, isRestart }: Order, { plan, self, local }: StepInput): void {
    if (local?.candidate === release.id) return;
    const isActive = local?.active === release.id;
    const { reason = "it was given up", isOfNode = true } = local?.failure ?? {};
    if (isActive && local.replicas < replicas) {
      const isLimited = isPinned(plan.size) && local.failure && local.replicas < (plan.ownShares.get(self.id) ?? 0);
      if (isLimited && this.#action.retryAtMs === Infinity) this.options.host.limit?.(this.service, local.replicas);
      this.#action.fail({ state: "skipped", reason });
    } else if (!isActive || local.failure !== undefined) {
      this.#action.fail({ state: isOfNode ? "skipped" : "failed", reason });
    } else if (local.isUp && local.isSettled) {
      if (isRestart) this.#restarts.finish(plan.size.restarts);
      this.#action.succeed();
    }
  }

  #remove(input: StepInput, ending: Ending): NodeStatus {
    const key = `remove ${input.local?.active} ${input.local?.candidate}`;
    this.#action.setGoal("remove");
    this.#action.run(key, (done) => this.options.host.remove(this.service, ending, done));
    return this.#status(input, { ...input.before, attempt: undefined });
  }

  /**
   * Requests or releases the lease of an `exactly-one` service. The old holder releases it only when the chosen node is
   * ready, so the service is down only while one instance starts.
   */
  #wantLease({ plan, self }: StepInput): void {
    const { leases } = this.options;
    const isNeeded = plan.size.keep === "exactly-one" && !plan.size.isStopped && plan.releases.length > 0;
    const isChosen = plan.shares.has(self.id) && !plan.stranded.includes(self.id);
    const isWanted = isNeeded && (isChosen || (leases.holds(this.service) && !areChosenReady(plan)));
    if (isWanted !== this.#wantsLease) leases.want(this.service, this.#wantsLease = isWanted);
  }

  #status(input: StepInput, told: NodeStatus): NodeStatus {
    const { plan, self, local, before } = input;
    const failure = this.#lastingFailure(input);
    const isNew = !before.isHeld;
    const isByHand = local?.active === NO_VERSION;
    const release = local?.active ?? NO_VERSION;
    // If a node's own service appears after the roll-out, report the current time as `sinceMs` instead of its
    // creation time. Placement prefers the oldest files, so its files would otherwise displace the cluster's data.
    const isOld = local !== undefined && (!isByHand || plan.trial !== undefined);
    const isReplaced = before.release !== NO_VERSION && before.release !== release;
    const isUndone = (local?.number ?? 0) < before.number;
    const isOwn = plan.ownShares.has(self.id);
    const isBack = isOwn && isMoveSource(plan.size, self.id);
    // After `cell rm`, keep reporting that the service had returned to this node after a `cell move` (`isBack`), so
    // that its files here still affect placement.
    const back = plan.releases.length === 0 ? before : { isBack, movesId: isBack ? plan.size.movesId : NO_VERSION };
    const isUp = local !== undefined && local.isUp && !local.isHeldBack;
    return {
      ...told,
      isHeld: true,
      release,
      number: local?.number ?? 0,
      attempt: plan.failure === undefined ? told.attempt ?? failure : failure ?? told.attempt,
      share: plan.ownShares.get(self.id) ?? 0,
      isBack: back.isBack,
      movesId: back.movesId,
      replicas: local?.replicas ?? 0,
      up: local?.up ?? 0,
      isSettled: isUp && local.isSettled,
      isDraining: isUp && !local.isSettled,
      isLeaving: !plan.shares.has(self.id),
      hasLease: this.#wantsLease === true && this.options.leases.holds(this.service),
      hasData: local?.hasData ?? this.options.host.hasData(this.service) ?? before.hasData,
      isDataWanted: isOwn ? isSingle(plan.size) || plan.size.pinned.length === 1 : isDataStillWanted(input),
      isByHand: false,
      isTakenOver: isNew ? isByHand && !isPinned(plan.size) : before.isTakenOver && !isReplaced,
      emptyAfter: isNew ? this.#dataLeftOn(input) : isReplaced && !isUndone ? "" : before.emptyAfter,
      sinceMs: !isNew ? before.sinceMs : Math.floor(isOld ? local.createdAtMs : this.options.wallMs()),
    };
  }

  #givenUp(input: StepInput): NodeStatus {
    const { plan, local, before } = input;
    const isTakenOver = plan.releases.length === 0
      ? local !== undefined && plan.code.phase !== "removed"
      : before.isTakenOver && (before.isHeld || before.size === plan.size.id);
    const status = unheldStatus(this.service, local, before, this.options);
    return {
      ...status,
      attempt: this.#lastingFailure(input),
      isDataWanted: status.hasData && isDataStillWanted(input),
      isTakenOver,
      size: isTakenOver ? plan.size.id : NO_VERSION,
    };
  }

  /**
   * Returns this node's failed attempt at the newest release. It keeps being reported, so that other nodes undo the
   * release and show the reason.
   */
  #lastingFailure({ plan: { code }, before: { attempt } }: StepInput): Attempt | undefined {
    return attempt?.state === "failed" && attempt.release === code.id && code.phase !== "done" ? attempt : undefined;
  }

  /** Returns the name of the node that has the data if this node starts the service without it; otherwise "". */
  #dataLeftOn({ plan, self, local }: StepInput): string {
    if (local !== undefined || plan.copies !== undefined || this.options.host.hasData(this.service)) return "";
    return [...nodesWithData(plan), ...this.#withData].find(({ id }) => id !== self.id && !plan.shares.has(id))?.name ??
      "";
  }

  /** Whether a time has come. If not, the reconciler is woken at it. */
  #hasCome(atMs: number, nowMs: number): boolean {
    if (nowMs < atMs) this.#wakeAt(atMs);
    return nowMs >= atMs;
  }

  #wakeAt(atMs: number): void {
    this.nextAtMs = Math.min(this.nextAtMs, atMs);
  }
}

/**
 * Returns this node's status of a service that it does not run for the cluster: whether it has a node's own service,
 * and whether it has files.
 */
export function unheldStatus(
  service: string,
  local: LocalState | undefined,
  before: NodeStatus,
  { host, wallMs }: Pick<ReconcilerOptions, "host" | "wallMs">,
): NodeStatus {
  // Ignore the files of a built-in role, which do not affect placement: the Raft store replicates its own.
  const hasData = !local?.isRole && (local?.hasData ?? host.hasData(service) ?? before.hasData);
  const isByHand = local !== undefined;
  if (!hasData) return { ...EMPTY_STATUS, isByHand };
  const sinceMs = local?.createdAtMs ?? (before.isHeld || before.isByHand ? wallMs() : before.sinceMs);
  const { isBack, movesId } = before;
  return { ...EMPTY_STATUS, hasData, isDataWanted: true, isByHand, isBack, movesId, sinceMs: Math.floor(sinceMs) };
}

/**
 * Reports whether a node that the placement did not choose runs a release outside the history: one that has failed, or
 * any such release if the node no longer meets the placement conditions.
 */
function hasStrayRelease({ plan, self, local }: StepInput): boolean {
  if (local === undefined || isFirstTrial(plan) || plan.releases.some(({ id }) => id === local.active)) return false;
  return isUndoneRelease(plan, local.active) || unmetCondition(plan.size.where, self.labels) !== undefined;
}

/**
 * Reports whether a service's files on a node that is assigned no replica still affect placement. They do not if a user
 * moved the service off the node, if they belonged to one of several replicas, or if they appeared while the service
 * was already running.
 */
function isDataStillWanted({ plan, self, local, before }: StepInput): boolean {
  const isByHand = local?.active === NO_VERSION;
  if (plan.releases.length === 0 && isByHand) return true;
  const isUnknown = !before.isHeld && !before.hasData;
  if (plan.releases.length === 0) {
    const wasInUse = before.isHeld && before.share > 0 && !isTakenOff(plan.size, self, before);
    return isUnknown || wasInUse || (before.isDataWanted && !(before.isHeld && isTakenOff(plan.size, self, before)));
  }
  if (plan.copies !== undefined && before.copy?.state === "owner") return true;
  if (!isSingle(plan.size) || isPinned(plan.size) || isTakenOff(plan.size, self, before)) return false;
  return before.isDataWanted || isByHand || (isUnknown && isFirstTrial(plan));
}
