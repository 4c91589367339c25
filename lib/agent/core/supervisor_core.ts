import { compareText } from "../../base/mod.ts";
import type { Effect, ExitStatus, InstanceId } from "./effect.ts";
import type { CallCounts } from "./error_rate.ts";
import { type CoreOptions, DEFAULTS } from "./core_options.ts";
import { scalingView } from "./scaling_view.ts";
import { mayExtendDrain } from "./drain_extension.ts";
import { ServiceReconciler } from "./service_reconciler.ts";
import { serviceView } from "./service_view.ts";
import type { Slot } from "./slot.ts";
import { slotView } from "./slot_view.ts";
import type { FoundInstance } from "./slot_table.ts";
import type { ScalingAdvice, ServiceSpec } from "./service_spec.ts";
import { admit } from "./start_admission.ts";
import { StepContext } from "./step_context.ts";
import type { InstanceView, LoadReport, ScalingView, ServiceView } from "./status_view_types.ts";

/** If an input arrives this long after the requested tick, the agent was suspended or its event loop was blocked. */
export const SUSPENDED_MS = 1000;
/** The extra time after a suspension in which pending messages are read before any deadline expires. */
const RESUME_GRACE_MS = 1000;

/**
 * Decides which processes run. Each input method takes an event and its time (`now`, monotonic milliseconds), and
 * returns the effects to perform. `nextTickAt` returns when to call `tick`. There is no other input or output.
 *
 * At the agent's start, call `adopt` for every process that was found, then `setSpec` for every service, then the first
 * `tick`.
 */
export class SupervisorCore {
  readonly #options: CoreOptions;
  readonly #services = new Map<string, ServiceReconciler>();
  #isClosed = false;
  #hasQueuedStarts = false;
  #uncountedStarts: ReadonlySet<number> = new Set();
  /** The time of the last input. */
  #now = -Infinity;
  #nextTickAt = Infinity;

  /**
   * `random` returns numbers in [0, 1). `startHeadroom` returns how many processes the machine can start at once, and
   * is called when starts are due. One process may always start.
   */
  constructor(
    options: Partial<CoreOptions>,
    private readonly random: () => number,
    private readonly startHeadroom: () => number = () => Infinity,
  ) {
    this.#options = { ...DEFAULTS, ...options };
  }

  /** Sets the desired state of a service. */
  setSpec(spec: ServiceSpec, now: number): Effect[] {
    return this.#step(now, (step) => {
      const service = this.#create(spec.name);
      service.setSpec(spec);
      service.reconcile(step);
    });
  }

  /** Removes a service and drains its instances. */
  removeService(name: string, now: number): Effect[] {
    return this.#step(now, (step) => {
      const service = this.#services.get(name);
      service?.setSpec(undefined);
      service?.reconcile(step);
    });
  }

  /** Restores the restart counts of a service's slots from the previous agent. */
  setRestarts(name: string, counts: ReadonlyMap<number, number>): void {
    this.#create(name).slots.setRestarts(counts);
  }

  /**
   * Adopts a running process that this agent did not start, and pings it. It counts as starting until it answers,
   * registers or sends a heartbeat. It is drained if its service has no spec by the next `tick`.
   */
  adopt({ id, ...found }: FoundInstance & { readonly id: InstanceId }, now: number): Effect[] {
    return this.#step(now, (step) => {
      if (this.#create(id.service).adopt(id.number, found, step)) return;
      step.tell("warn", id, `pid ${found.pid} says that it is this instance, but another process is`);
    });
  }

  /** Reports that a `spawn` created process `pid`. */
  onSpawned(id: InstanceId, pid: number, now: number): Effect[] {
    return this.#at(id, undefined, now, (service, slot, step) => service.onSpawned(slot, pid, step));
  }

  /** Reports that the spawned process is only a launcher, and that `pid` is the worker. */
  onWorkerKnown(id: InstanceId, launcherPid: number, pid: number, now: number): Effect[] {
    return this.#at(id, launcherPid, now, (_service, slot) => void (slot.pid = pid));
  }

  /** Reports that a `spawn` failed. With `isExpected`, the retry is logged without a warning. */
  onSpawnFailed(id: InstanceId, reason: string, now: number, isExpected = false): Effect[] {
    return this.#at(id, undefined, now, (service, slot, step) => {
      service.onSpawnFailed(slot, reason, isExpected, step);
      service.reconcile(step);
    });
  }

  /**
   * Reports that a process that was spawned with `isHeld` has initialized and is waiting. A `proceed` effect later lets
   * it run the service's code.
   */
  onHeld(id: InstanceId, pid: number, now: number): Effect[] {
    return this.#at(id, pid, now, (service, slot, step) => service.onHeld(slot, step));
  }

  /** Reports that a process has registered and serves. An unknown process must be adopted first. */
  onRegistered(id: InstanceId, pid: number, species: string, now: number): Effect[] {
    return this.#at(id, pid, now, (service, slot, step) => {
      slot.species = species;
      service.onServing(slot, species, step);
    });
  }

  /** Reports a heartbeat that is `ageMs` old. Returns "unknown" if the process must register again. See `Slot.hasCommand`. */
  onHeartbeat(
    id: InstanceId,
    pid: number,
    load: LoadReport,
    now: number,
    ageMs = 0,
    hasCommand = false,
  ): Effect[] | "unknown" {
    const service = this.#services.get(id.service);
    const slot = service?.slots.get(id.number);
    if (service === undefined || slot?.pid !== pid) return "unknown";
    const step = this.#begin(now);
    const isTried = service.trial.rollout !== undefined;
    slot.hasCommand = hasCommand;
    service.onHeartbeat(slot, load, ageMs, step);
    if (isTried || step.effects.length > 0 || step.now >= this.#nextTickAt) return this.#finish(step);
    // The heartbeat has changed only this slot's deadline, so do not recompute the next tick from all slots. The tick
    // may then come too early, which is cheaper.
    this.#nextTickAt = Math.min(this.#nextTickAt, slot.deadlineAt(this.#options));
    return step.effects;
  }

  /** Reports the answer to a `ping`: the call counts since the process started. */
  onPingAnswered(id: InstanceId, counts: CallCounts, now: number): Effect[] {
    return this.#at(id, undefined, now, (service, slot, step) => service.onPingAnswered(slot, counts, step));
  }

  /** An instance that stays up has failed its health check for long. That fails its release, if this is on trial. */
  onUnfit(id: InstanceId, reason: string, now: number): Effect[] {
    return this.#at(id, undefined, now, (service, slot, step) => service.abortFor(slot, reason, step));
  }

  /** A `ping` could not be delivered, or nobody answered it in time. */
  onPingFailed(id: InstanceId, now: number): Effect[] {
    return this.#at(id, undefined, now, (_service, slot) => slot.onPingFailed());
  }

  /** A process has ended, whatever the reason. Also the answer to a `kill` of one that was gone already. */
  onExit(id: InstanceId, pid: number, status: ExitStatus, now: number): Effect[] {
    return this.#at(id, pid, now, (service, slot, step) => service.onExit(slot, status, step));
  }

  /** Wakes a service for a waiting caller. `isUp`, or `failure` in the service's view, later shows the result. */
  demand(name: string, now: number): Effect[] {
    return this.#step(now, (step) => this.#services.get(name)?.demand(step));
  }

  /** Wakes one release of a service for a caller. A release may sleep while the others run. */
  demandRelease(name: string, release: number, now: number): Effect[] {
    return this.#step(now, (step) => this.#services.get(name)?.demandRelease(release, step));
  }

  /** Sets the previous release's call counts on other nodes since the canary began. */
  setCallsElsewhere(name: string, counts: CallCounts): void {
    const rollout = this.#services.get(name)?.trial.rollout;
    if (rollout !== undefined) rollout.elsewhere = counts;
  }

  /** Resets the instance count to the spec's, undoing wake-ups and idle stops. */
  rescale(name: string, now: number): Effect[] {
    return this.#step(now, (step) => this.#services.get(name)?.rescale(step));
  }

  /** Applies the autoscaler's advice. The count may exceed `replicas` only if the spec has `isScaled`. */
  advise(name: string, advice: ScalingAdvice, now: number): Effect[] {
    return this.#step(now, (step) => this.#services.get(name)?.advise(advice, step));
  }

  /** A draining process asks for more time: see `mayExtendDrain`. */
  prolongDrain(id: InstanceId, pid: number, isScaledAway: boolean, now: number): Effect[] | "refused" {
    const service = this.#services.get(id.service);
    const slot = service?.slots.get(id.number);
    if (slot?.pid !== pid || this.#isClosed || !mayExtendDrain(service!, slot, isScaledAway, now)) return "refused";
    return this.#step(now, () => slot.prolongedAt = now);
  }

  /** Reports that a draining role only finishes its work. Its successor may proceed, and its drain timeout begins anew. */
  onHandedOver(id: InstanceId, pid: number, now: number): Effect[] {
    return this.#at(id, pid, now, (service, slot, step) => service.onHandedOver(slot, step));
  }

  /** Replaces every process of a service. Also ends a crash loop. */
  restart(name: string, now: number): Effect[] {
    return this.#step(now, (step) => this.#services.get(name)?.restart(step));
  }

  /** Replaces one process with a fresh one. */
  renew(id: InstanceId, pid: number, now: number): Effect[] {
    return this.#at(id, pid, now, (service, slot, step) => service.renew(slot, step));
  }

  /**
   * Resets an instance's failure count. Used when one bad event or the absence of a used service caused its crashes,
   * which must not count as a crash loop.
   */
  resetFailures(id: InstanceId, now: number): Effect[] {
    return this.#at(id, undefined, now, (_, slot) => {
      if (slot.phase === "crash-looping" && !slot.hasConflict) slot.revive(now);
      slot.failures = 0;
    });
  }

  /** Switches a service to stop-first swaps and restarts it. See `ServiceReconciler.restartStopFirst`. */
  restartStopFirst(name: string, reason: string, now: number): Effect[] {
    return this.#step(now, (step) => this.#services.get(name)?.restartStopFirst(reason, step));
  }

  /** Drains all instances, and starts no more. */
  drainAll(now: number): Effect[] {
    return this.#step(now, (step) => {
      this.#isClosed = true;
      for (const service of this.#services.values()) {
        service.desired.close();
        service.reconcile(step);
      }
    });
  }

  /**
   * Handles the expired deadlines of all services. The workers of the `syncing` services wait for the agent to replicate
   * their writes, so their drains get more time, except at a removal or a shutdown. A worker's lease still limits it.
   * An instance for which `hasCommand` holds does not count as hung for a while.
   */
  tick(now: number, syncing: readonly string[] = [], hasCommand = (_id: InstanceId): boolean => false): Effect[] {
    return this.#step(now, (step) => {
      for (const name of syncing) {
        const service = this.#services.get(name);
        if (service === undefined || service.desired.isOver) continue;
        for (const slot of service.slots.values()) slot.syncingAt = step.now;
      }
      for (const service of this.#services.values()) {
        for (const slot of service.slots.values()) slot.hasCommand = hasCommand(slot.id);
        service.tick(step);
      }
    });
  }

  /** Whether a start is due, and waits for others. */
  get hasQueuedStarts(): boolean {
    return this.#hasQueuedStarts;
  }

  /** The processes that are starting. */
  startingPids(): number[] {
    return this.#starting().flatMap(({ pid }) => pid ?? []);
  }

  /** Sets the starting processes that do not count toward `startingMax`, because they only wait. */
  setUncountedStarts(pids: ReadonlySet<number>, now: number): Effect[] {
    return this.#step(now, () => this.#uncountedStarts = pids);
  }

  /** Gives the starting processes of a service back the time in which the machine did not run them. */
  extendStarts(name: string, lostMs: number, now: number): Effect[] {
    return this.#step(now, () => {
      for (const slot of this.#services.get(name)?.slots.values() ?? []) slot.extendStart(lostMs);
    });
  }

  /** The time until the start of a process times out; 0 if it is not starting. */
  startLeftMs(id: InstanceId, pid: number, now: number): number {
    const slot = this.#services.get(id.service)?.slots.get(id.number);
    return slot?.pid === pid && slot.phase === "starting" ? Math.max(0, slot.startDeadlineAt - now) : 0;
  }

  /** The processes of a service that have not come up, or belong to a release on trial. */
  unprovenPids(name: string): number[] {
    const service = this.#services.get(name);
    const slots = service?.slots.all().filter((slot) => slot.upSince === undefined || service.trial.isTrying(slot));
    return slots?.flatMap(({ pid }) => pid ?? []) ?? [];
  }

  /** When to call `tick`; Infinity when there is nothing to wait for. */
  nextTickAt(): number {
    return this.#nextTickAt;
  }

  /** Every slot, by service and number. */
  instances(): InstanceView[] {
    return [...this.#services.values()]
      .flatMap(({ slots }) => [...slots.values()])
      .toSorted((a, b) => compareText(a.id.service, b.id.service) || a.id.number - b.id.number)
      .map(slotView);
  }

  /** Returns the part of `instances` that belongs to one service. */
  instancesOf(service: string): InstanceView[] {
    const slots = this.#services.get(service)?.slots.values() ?? [];
    return [...slots].sort((a, b) => a.id.number - b.id.number).map(slotView);
  }

  /** Returns the status of an instance; undefined if it has no slot. */
  instance({ service, number }: InstanceId): InstanceView | undefined {
    return this.instancesOf(service).find(({ id }) => id.number === number);
  }

  /** Returns the status of a service; undefined if there is no such service. */
  service(name: string): ServiceView | undefined {
    const service = this.#services.get(name);
    return service === undefined ? undefined : serviceView(service);
  }

  /** The facts of a service that the autoscaler needs; undefined when there is no such service. */
  scaling(name: string, now: number): ScalingView | undefined {
    const service = this.#services.get(name);
    return service === undefined ? undefined : scalingView(service, now);
  }

  /** Whether an instance of a service answers calls. */
  isUp(name: string): boolean {
    return this.#services.get(name)?.isUp === true;
  }

  /** Whether the callers that wait for a service may go on: see `ServiceReconciler.isCallable`. */
  isCallable(name: string): boolean {
    return this.#services.get(name)?.isCallable === true;
  }

  /** Processes one input: advances the time, runs `body`, then starts the instances that have become due. */
  #step(now: number, body: (step: StepContext) => void): Effect[] {
    const step = this.#begin(now);
    body(step);
    return this.#finish(step);
  }

  #begin(now: number): StepContext {
    const step = new StepContext(Math.max(now, this.#now), this.#options, this.random);
    this.#postponeLost(step.now);
    this.#now = step.now;
    return step;
  }

  #finish(step: StepContext): Effect[] {
    this.#openGate(step);
    this.#nextTickAt = Infinity;
    for (const [name, service] of this.#services) {
      if (service.isForgotten) this.#services.delete(name);
      else this.#nextTickAt = Math.min(this.#nextTickAt, service.nextTickAt(step));
    }
    return step.effects;
  }

  /** Processes an input about one slot. Ignores it if the slot is gone or has another process. */
  #at(
    id: InstanceId,
    pid: number | undefined,
    now: number,
    body: (service: ServiceReconciler, slot: Slot, step: StepContext) => void,
  ): Effect[] {
    return this.#step(now, (step) => {
      const service = this.#services.get(id.service);
      const slot = service?.slots.get(id.number);
      if (service === undefined || slot === undefined) return;
      if (pid === undefined || slot.pid === pid) body(service, slot, step);
    });
  }

  /**
   * After a suspension of the agent, extends all deadlines by the time since the last input, so that no worker counts
   * as silent.
   */
  #postponeLost(now: number): void {
    if (now - this.#nextTickAt < SUSPENDED_MS) return;
    const lostMs = now - this.#now + RESUME_GRACE_MS;
    for (const service of this.#services.values()) service.postpone(lostMs);
  }

  #openGate(step: StepContext): void {
    const services = [...this.#services.values()];
    const ready = services.flatMap((service) => {
      const isAwaited = (service.isAwaited || service.desired.spec?.isRole === true) && !service.isUp;
      const isUrgent = isAwaited && ![...service.slots.values()].some(({ isStarting }) => isStarting);
      return service.ready(step.now).map((slot) => ({ slot, isAwaited, isUrgent }));
    });
    this.#hasQueuedStarts = false;
    if (ready.length === 0) return;
    const starting = this.#starting();
    const uncounted = starting.filter(({ pid }) => pid !== undefined && this.#uncountedStarts.has(pid)).length;
    const startingMax = Math.min(this.#options.startingMax + uncounted, Math.max(1, this.startHeadroom()));
    const admitted = admit(ready, starting.length, startingMax);
    this.#hasQueuedStarts = admitted.length < ready.length;
    for (const slot of admitted) {
      const isHeld = this.#services.get(slot.id.service)!.holds(slot);
      slot.spawn(isHeld, step.now);
      step.emit({ kind: "spawn", id: slot.id, release: slot.release, isHeld });
    }
  }

  #starting(): Slot[] {
    return [...this.#services.values()].flatMap(({ slots }) => slots.all()).filter(({ isStarting }) => isStarting);
  }

  #create(name: string): ServiceReconciler {
    const service = this.#services.getOrInsertComputed(name, () => new ServiceReconciler(name));
    if (this.#isClosed) service.desired.close();
    return service;
  }
}
