import { ResourceConflictLimit } from "./resource_conflict_limit.ts";
import { dueOf, nextDeadlineAt } from "./slot_deadlines.ts";
import { type ExitStatus, type Failure } from "./effect.ts";
import type { CallCounts } from "./error_rate.ts";
import { endingOf, endReason, hasEndedWithLease } from "./exit_reason.ts";
import { RolloutDowntime } from "./rollout_downtime.ts";
import { idleSurplus } from "./idle_surplus.ts";
import { retryMessage } from "./retry_message.ts";
import { planReplacement, slotsToRetire } from "./replacement_plan.ts";
import type { Slot } from "./slot.ts";
import { type FoundInstance, SlotTable } from "./slot_table.ts";
import { serviceView } from "./service_view.ts";
import type { ScalingAdvice, ServiceSpec } from "./service_spec.ts";
import { hasPredecessor, slotsToProceed } from "./stop_first_swap.ts";
import { CandidateTrial } from "./candidate_trial.ts";
import type { StepContext } from "./step_context.ts";
import type { LoadReport } from "./status_view_types.ts";
import { DesiredState } from "./desired_state.ts";

/**
 * Reconciles the slots of one service with its desired state. A slot tracks only its own process; this class decides
 * what that means for the service. `reconcile` is the only place that adds slots or gives them up.
 */
export class ServiceReconciler {
  readonly desired = new DesiredState();
  readonly slots: SlotTable;
  readonly trial: CandidateTrial;
  readonly downtime = new RolloutDowntime();
  readonly #replicaLimit = new ResourceConflictLimit();
  /** Whether a caller is waiting for an instance. */
  isAwaited = false;
  /** Why the last instance that a caller waited for did not come up. */
  failure: Failure | undefined;

  constructor(readonly name: string) {
    this.slots = new SlotTable(name);
    this.trial = new CandidateTrial(name, this.desired, this.slots);
  }

  get isUp(): boolean {
    return this.slots.all().some(({ isUp }) => isUp);
  }

  /**
   * Whether the callers that wait for the service may proceed. A caller chooses among the species (API versions) that
   * are up, so callers wait for the first start of every species when the service wakes.
   */
  get isCallable(): boolean {
    // While a new release is on trial, any instance that is up will do. If the old release had to stop first, its
    // instances cannot start until the trial ends.
    if (this.desired.candidate !== undefined) return this.isUp;
    return this.isUp && !this.desired.active.some(({ number }) => {
      const slots = this.slots.of(number);
      return !slots.some(({ isUp }) => isUp) && slots.some((slot) => slot.isPromising && slot.restarts === 0);
    });
  }

  /** Whether the service has neither a spec nor slots, so that the core can drop it. */
  get isForgotten(): boolean {
    return this.desired.spec === undefined && this.slots.size === 0;
  }

  setSpec(spec: ServiceSpec | undefined): void {
    const { replicas } = this.desired.spec ?? {};
    // After a deploy to an idle service, keep the trial's instance until it becomes idle too.
    this.desired.change(spec, (active) => active.some((release) => this.trial.hasProved(release)) ? 1 : 0);
    // On the first spec, keep the instances that the previous agent started.
    if (replicas === undefined) {
      this.desired.keep(this.desired.active.map(({ number }) => this.slots.of(number).length));
    }
    this.failure = undefined;
    if (spec === undefined) return;
    const isTried = this.trial.setCandidate(this.desired.candidate);
    if (isTried) this.downtime.begin(this.isUp);
    if (isTried || spec.replicas !== replicas) this.#replicaLimit.prove(this.slots);
  }

  /** Adopts a process that this agent did not start. Returns false if another process has its slot. */
  adopt(number: number, found: FoundInstance, context: StepContext): boolean {
    const slot = this.slots.adopt(number, found, context.now);
    if (typeof slot === "string") return slot === "known";
    context.emit({ kind: "ping", id: slot.id });
    return true;
  }

  demand(context: StepContext): void {
    if (this.isUp || this.desired.isNothing) return;
    this.isAwaited = true;
    this.failure = undefined;
    this.desired.demand();
    this.reconcile(context);
  }

  /** Wakes one release, because a caller is waiting for it. */
  demandRelease(release: number, context: StepContext): void {
    if (this.desired.isNothing) return;
    this.desired.asleep.delete(release);
    this.desired.demand();
    this.reconcile(context);
  }

  /** Resets the instance count to the spec's, undoing wake-ups and idle stops. */
  rescale(context: StepContext): void {
    this.desired.reset();
    this.reconcile(context);
  }

  advise(advice: ScalingAdvice, context: StepContext): void {
    for (const slot of this.slots.values()) slot.latencyMs = advice.latenciesMs.get(slot.id.number) ?? 0;
    if (advice.count > this.desired.target && this.desired.spec?.isScaled) this.#replicaLimit.prove(this.slots);
    // Keep at least one instance while a caller waits, regardless of the autoscaler's advice.
    this.desired.advise({ ...advice, count: Math.max(advice.count, Number(this.isAwaited)) });
    this.reconcile(context);
  }

  /**
   * Replaces every process by a fresh one. Slots whose process has failed start again without waiting for their retry
   * delay.
   */
  restart(context: StepContext): void {
    this.failure = undefined;
    this.downtime.begin(this.isUp);
    this.#replicaLimit.prove(this.slots);
    for (const slot of this.slots.all()) {
      if (slot.isLeaving) continue;
      if (slot.hasProcess) slot.isStale = true;
      else slot.revive(context.now);
    }
    this.reconcile(context);
  }

  /** Replaces the process of one slot, as a restart does. */
  renew(slot: Slot, context: StepContext): void {
    if (!slot.isUp) return;
    slot.isStale = true;
    this.reconcile(context);
  }

  /**
   * Switches the service to stop-first swaps and restarts it. Used when new instances missed a resource because the old
   * ones still had it.
   */
  restartStopFirst(reason: string, context: StepContext): void {
    context.tell("warn", this.name, reason);
    this.#replaceAfter(context);
    this.restart(context);
  }

  onSpawned(slot: Slot, pid: number, context: StepContext): void {
    if (slot.phase !== "spawning") return;
    slot.begin(pid, context.now);
    if (slot.isLeaving) this.#drain(slot, context);
  }

  /** Handles a worker that has started and now waits for the agent's permission to run the service's code. */
  onHeld(slot: Slot, context: StepContext): void {
    if (slot.phase !== "starting" && slot.phase !== "held") return;
    slot.hold(context.now);
    this.reconcile(context);
  }

  onHandedOver(slot: Slot, context: StepContext): void {
    // A process that somebody else has signalled is still "up". It needs a successor now, and no second signal.
    if (slot.phase === "up") slot.drain(context.now);
    if (slot.phase !== "draining") return;
    slot.hasHandedOver = true;
    slot.prolongedAt = context.now;
    this.reconcile(context);
  }

  onSpawnFailed(slot: Slot, reason: string, isExpected: boolean, context: StepContext): void {
    if (slot.phase !== "spawning") return;
    const text = `could not be started: ${reason}`;
    slot.ending = "not-spawned";
    if (this.#isGivenUp(slot, text, context)) return;
    slot.failSpawn(text, context);
    context.emit(retryMessage(slot, context.now, isExpected ? "info" : "warn"));
    this.#failWaiters(slot, text);
  }

  onServing(slot: Slot, species: string | undefined, context: StepContext): void {
    if (slot.phase !== "starting") return;
    const tookMs = Math.round(context.now - slot.since);
    slot.serve(species, context.now);
    this.isAwaited = false;
    this.failure = undefined;
    context.tell("info", slot.id, slot.isAdopted ? `is up, found as pid ${slot.pid}` : `is up after ${tookMs} ms`);
    this.reconcile(context);
  }

  onHeartbeat(slot: Slot, load: LoadReport, ageMs: number, context: StepContext): void {
    const before = slot.reason;
    if (slot.phase === "starting") this.onServing(slot, undefined, context);
    slot.onHeartbeat(load, ageMs, context);
    if (slot.reason !== undefined && before === undefined) context.tell("warn", slot.id, slot.reason);
    if (this.trial.rollout !== undefined) this.reconcile(context);
    else this.#stopIdle(context);
  }

  onExit(slot: Slot, status: ExitStatus, context: StepContext): void {
    const reason = endReason(slot, status);
    slot.ending = endingOf(slot, status);
    const hasConflict = status.conflict !== undefined;
    if (hasConflict) this.#replicaLimit.disprove(slot, this.slots.get(status.conflict.owner));
    if (hasConflict && (this.#canWait(slot, status, context) || this.#isTooMany(slot, reason, context))) {
      this.slots.remove(slot);
    } else if (!this.#isGivenUp(slot, reason, context)) {
      this.#scheduleRestart(slot, status, reason, context);
    }
    // The exit may have freed a resource that other slots failed on.
    if (!hasConflict) { for (const other of this.slots.all()) if (other.hasConflict) other.retry(context.now); }
    this.reconcile(context);
  }

  onPingAnswered(slot: Slot, counts: CallCounts, context: StepContext): void {
    slot.onPingAnswered(counts, context.now);
    if (slot.isAdopted) this.onServing(slot, undefined, context);
    if (this.trial.rollout !== undefined) this.reconcile(context);
  }

  /** Handles expired deadlines, and reconciles. */
  tick(context: StepContext): void {
    for (const slot of this.slots.all()) this.#onTime(slot, context);
    this.reconcile(context);
  }

  /** Returns the slots that are due to be spawned, except those of releases that are blocked or already replaced. */
  ready(now: number): Slot[] {
    return this.slots.all().filter((slot) =>
      slot.phase === "waiting" && slot.startAt <= now && !this.trial.hasSucceeded(slot.release) &&
      !this.desired.spec?.releases.some(({ number, blocked }) => number === slot.release && blocked !== undefined)
    );
  }

  /** Whether a process that is started now has to wait for the end of others before it runs the service's code. */
  holds(slot: Slot): boolean {
    return this.desired.spec?.swap === "after" && this.slots.all().some((other) => other !== slot && other.hasProcess);
  }

  /** When to call `tick`. */
  nextTickAt({ now, options }: StepContext): number {
    if (this.desired.spec === undefined && this.slots.all().some(({ isLeaving }) => !isLeaving)) return now;
    const stepAt = this.trial.rollout?.nextAt() ?? Infinity;
    return Math.min(stepAt > now ? stepAt : Infinity, nextDeadlineAt(this.slots.values(), now, options));
  }

  /** Shifts the deadlines by `lostMs`, a period in which the agent was not running. */
  postpone(lostMs: number): void {
    for (const slot of this.slots.values()) slot.postpone(lostMs);
    this.trial.rollout?.postpone(lostMs);
  }

  /**
   * Moves the slots toward the desired state: advances the candidate's trial, adds missing slots and stops surplus
   * ones.
   */
  reconcile(context: StepContext): void {
    for (const slot of this.slots.values()) slot.settle(context);
    this.trial.step(context);
    for (const release of this.desired.spec?.releases ?? []) {
      const { create, leave } = planReplacement(this.slots.of(release.number), this.trial.wantedOf(release));
      for (let count = 0; count < create; count++) this.slots.add(release.number, context.now, release.timeouts);
      for (const slot of leave) this.#leave(slot, context);
    }
    for (const slot of this.#retired()) this.#leave(slot, context);
    for (const slot of slotsToProceed(this.slots, this.trial)) {
      slot.proceed(context.now);
      context.emit({ kind: "proceed", id: slot.id });
    }
    this.downtime.see(this.isUp, context.now);
    if (this.downtime.isOpen && serviceView(this).phase === "settled") this.downtime.end();
  }

  /**
   * Returns the slots to stop because their release is no longer in the spec. Slots that must keep serving while the
   * new release starts are left out, unless old instances have to stop before new ones start.
   */
  #retired(): Slot[] {
    const { desired, slots } = this;
    const retired = slots.all().filter((slot) => !slot.isLeaving && !desired.isKnown(slot.release));
    const successor = desired.active.at(-1)?.number;
    return successor === undefined || desired.isNothing || desired.spec?.swap === "after"
      ? retired
      : slotsToRetire(retired, { number: successor, slots: slots.of(successor), target: desired.target });
  }

  /** Stops idle instances, except while the service is being changed. */
  #stopIdle(context: StepContext): void {
    const { desired, slots } = this;
    const { spec, minimum } = desired;
    if (spec === undefined) return;
    this.#stopUncalled(spec.idleMs, context);
    if (desired.target <= minimum || slots.all().some(({ isStale }) => isStale)) return;
    const surplus = idleSurplus(desired.awake.map(({ number }) => slots.of(number)), spec.idleMs);
    // Stop an autoscaled service's instances only if all are idle. The autoscaler would replace a single stopped one.
    if ((spec.isScaled === true && surplus < desired.target) || !desired.reduce(surplus)) return;
    context.tell("info", this.name, `idle: ${desired.target} of ${spec.replicas} instances stay`);
    this.reconcile(context);
  }

  /** Stops each old species (earlier API version) whose instances are all idle, until it is called again. */
  #stopUncalled(idleMs: number, context: StepContext): void {
    for (const { number, maySleep } of this.desired.spec!.releases) {
      const slots = maySleep ? this.slots.of(number) : [];
      if (slots.length === 0 || idleSurplus([slots], idleMs) < slots.length) continue;
      this.desired.asleep.add(number);
      context.tell("info", this.name, `idle: the species ${slots[0]!.species} sleeps until it is called`);
      this.reconcile(context);
    }
  }

  #onTime(slot: Slot, context: StepContext): void {
    const due = dueOf(slot, context);
    switch (due.kind) {
      case "nothing":
        return;
      case "kill":
        return this.#kill(slot, due.reason, context);
      case "retry":
        return slot.retry(context.now);
      case "ping":
        context.tell("warn", slot.id, `${slot.reason}: sending a ping`);
        return context.emit({ kind: "ping", id: slot.id });
    }
  }

  #kill(slot: Slot, reason: string, context: StepContext): void {
    if (slot.phase !== "killing") context.tell("error", slot.id, `${reason}; it is killed`);
    slot.kill(reason, context.now);
    context.emit({ kind: "kill", id: slot.id, reason });
    this.abortFor(slot, reason, context);
  }

  #drain(slot: Slot, context: StepContext): void {
    slot.drain(context.now);
    context.emit({ kind: "drain", id: slot.id });
  }

  /** Drains a slot's process, or removes the slot if it has none. */
  #leave(slot: Slot, context: StepContext): void {
    if (slot.isLeaving) return;
    slot.isLeaving = true;
    if (!slot.hasProcess) this.slots.remove(slot);
    else if (slot.phase === "starting" || slot.phase === "held" || slot.phase === "up") this.#drain(slot, context);
  }

  /** Removes the slot of an exited process if it is not to be restarted. Returns whether it did. */
  #isGivenUp(slot: Slot, reason: string, context: StepContext): boolean {
    if (!slot.isLeaving && !slot.isStale && !this.trial.isTrying(slot) && !this.#undoRestart(slot, reason, context)) {
      return false;
    }
    this.slots.remove(slot);
    context.tell("info", slot.id, `ended: ${reason}`);
    this.abortFor(slot, reason, context);
    return true;
  }

  /**
   * Returns whether a resource conflict will end when the slot's predecessor exits. If so, switches the service to
   * stop-first swaps.
   */
  #canWait(slot: Slot, { conflict }: ExitStatus, context: StepContext): boolean {
    const { spec } = this.desired;
    if (spec === undefined || spec.swap === "beside" || slot.isLeaving || slot.wasHeld) return false;
    if (!hasPredecessor(slot, this.slots, this.trial)) return false;
    const why = conflict?.isOfFiles ? conflict.reason : "needs a port or lock of the old instance";
    context.tell("info", slot.id, `${why}: it is started again, after the old instance has ended`);
    if (spec.swap !== "after") this.#replaceAfter(context);
    return true;
  }

  #replaceAfter(context: StepContext): void {
    this.desired.replaceAfter();
    context.emit({ kind: "remember", service: this.name, swap: "after" });
  }

  /**
   * Returns whether a resource conflict shows that more instances are desired than can run together. If so, lowers the
   * desired count.
   */
  #isTooMany(slot: Slot, reason: string, context: StepContext): boolean {
    // An old release keeps its instance count while a candidate is on trial, so lowering the limit would not help it.
    if (!this.trial.isOf(slot) && this.desired.heldCount !== undefined) return false;
    const replicas = this.#replicaLimit.without(slot, this.slots);
    if (slot.isLeaving || replicas >= this.trial.wantedOfNumber(slot.release)) return false;
    this.desired.limit(replicas);
    const text = `${reason}. Instances wanted from now on: ${replicas}`;
    context.tell("error", slot.id, text);
    slot.ending = "one-too-many";
    context.emit({ kind: "limit", service: this.name, replicas, ...slot.failureFor(text) });
    return true;
  }

  /**
   * Undoes a restart at the first failure of a new process, and keeps the old instances. Returns true if it did so and
   * the release has its desired instance count without `slot`.
   */
  #undoRestart(slot: Slot, reason: string, context: StepContext): boolean {
    const before = this.slots.all().filter(({ isStale, isLeaving }) => isStale && !isLeaving);
    if (before.length === 0 || slot.hasSettled) return false;
    for (const other of before) other.isStale = false;
    context.emit({ kind: "undone", service: this.name, ...slot.failureFor(reason) });
    return this.slots.of(slot.release).length > this.desired.target;
  }

  /** Aborts the trial, if the failed slot belongs to the candidate. */
  abortFor(slot: Slot, reason: string, context: StepContext): void {
    if (!this.trial.fail(slot, reason, context)) return;
    this.#failWaiters(slot, reason);
    this.reconcile(context);
  }

  #scheduleRestart(slot: Slot, status: ExitStatus, reason: string, context: StepContext): void {
    if (hasEndedWithLease(slot, status)) {
      slot.failSpawn(reason, context);
      context.tell("info", slot.id, `ended: ${reason}`);
    } else {
      if (status.conflict !== undefined) slot.giveUp(reason, context.now);
      else slot.fail(reason, context);
      context.emit(retryMessage(slot, context.now));
    }
    this.#failWaiters(slot, reason);
  }

  /** Fails the callers that wait for an instance with `reason`, unless another instance is up. */
  #failWaiters(slot: Slot, reason: string): void {
    if (!this.isAwaited || this.isUp) return;
    if (this.trial.isOf(slot) && this.desired.active.length > 0) return;
    this.isAwaited = false;
    this.failure = { reason, instance: slot.asFailed };
  }
}
