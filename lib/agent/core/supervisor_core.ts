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

/** An input that comes this much later than the time that was asked for: the agent was suspended, or its loop blocked. */
export const SUSPENDED_MS = 1000;
/** What others have said meanwhile has to be heard before anybody is judged by a deadline. */
const RESUME_GRACE_MS = 1000;

/**
 * Decides what runs. Every input says what has happened and when (`now`, monotonic milliseconds), and returns what is to
 * be done about it; `nextTickAt` says when to come back without an input. Nothing else goes in or out.
 *
 * At the agent's start: `adopt` for every process that was found, then `setSpec` for every service, then the first `tick`.
 */
export class SupervisorCore {
  readonly #options: CoreOptions;
  readonly #services = new Map<string, ServiceReconciler>();
  #isClosed = false;
  /** Of the last input. */
  #now = -Infinity;
  #nextTickAt = Infinity;

  /**
   * `random` returns numbers in [0, 1). `startHeadroom` says how
   * many processes have headroom to start beside each other, and is asked when some want to. One may try in any case.
   */
  constructor(
    options: Partial<CoreOptions>,
    private readonly random: () => number,
    private readonly startHeadroom: () => number = () => Infinity,
  ) {
    this.#options = { ...DEFAULTS, ...options };
  }

  /** What is wanted of a service from now on. */
  setSpec(spec: ServiceSpec, now: number): Effect[] {
    return this.#step(now, (step) => {
      const service = this.#create(spec.name);
      service.setSpec(spec);
      service.reconcile(step);
    });
  }

  /** Nothing of a service is wanted any more. */
  removeService(name: string, now: number): Effect[] {
    return this.#step(now, (step) => {
      const service = this.#services.get(name);
      service?.setSpec(undefined);
      service?.reconcile(step);
    });
  }

  /** How often the slots of a service were started again before this core began to count. */
  setRestarts(name: string, counts: ReadonlyMap<number, number>): void {
    this.#create(name).slots.setRestarts(counts);
  }

  /**
   * A live process was found that nobody here has started. It is asked whether it serves; until it answers, registers or
   * reports it is starting. One whose service has no spec by the next `tick` is drained.
   */
  adopt({ id, ...found }: FoundInstance & { readonly id: InstanceId }, now: number): Effect[] {
    return this.#step(now, (step) => {
      if (this.#create(id.service).adopt(id.number, found, step)) return;
      step.tell("warn", id, `pid ${found.pid} says that it is this instance, but another process is`);
    });
  }

  /** A `spawn` has led to a process. */
  onSpawned(id: InstanceId, pid: number, now: number): Effect[] {
    return this.#at(id, undefined, now, (service, slot, step) => service.onSpawned(slot, pid, step));
  }

  /** The process that `spawn` has led to is only a launcher: `pid` is the worker. */
  onWorkerKnown(id: InstanceId, launcherPid: number, pid: number, now: number): Effect[] {
    return this.#at(id, launcherPid, now, (_service, slot) => void (slot.pid = pid));
  }

  /** A `spawn` has led to nothing. */
  onSpawnFailed(id: InstanceId, reason: string, now: number): Effect[] {
    return this.#at(id, undefined, now, (service, slot, step) => {
      service.onSpawnFailed(slot, reason, step);
      service.reconcile(step);
    });
  }

  /** A process that is held is ready to run the service's code: `proceed` says when it may. */
  onHeld(id: InstanceId, pid: number, now: number): Effect[] {
    return this.#at(id, pid, now, (service, slot, step) => service.onHeld(slot, step));
  }

  /** A process says that it serves. One that is not known here has to be adopted first. */
  onRegistered(id: InstanceId, pid: number, species: string, now: number): Effect[] {
    return this.#at(id, pid, now, (service, slot, step) => {
      slot.species = species;
      service.onServing(slot, species, step);
    });
  }

  /** A process has said `ageMs` ago how it is. "unknown": it shall register again. */
  onHeartbeat(id: InstanceId, pid: number, load: LoadReport, now: number, ageMs = 0): Effect[] | "unknown" {
    const service = this.#services.get(id.service);
    const slot = service?.slots.get(id.number);
    if (service === undefined || slot?.pid !== pid) return "unknown";
    const step = this.#begin(now);
    const isTried = service.trial.rollout !== undefined;
    service.onHeartbeat(slot, load, ageMs, step);
    if (isTried || step.effects.length > 0 || step.now >= this.#nextTickAt) return this.#finish(step);
    // Only the deadline of this slot has moved. A tick that comes too early costs less than checking every slot now.
    this.#nextTickAt = Math.min(this.#nextTickAt, slot.deadlineAt(this.#options));
    return step.effects;
  }

  /** A `ping` was answered, with what the process has answered since it started. */
  onPingAnswered(id: InstanceId, counts: CallCounts, now: number): Effect[] {
    return this.#at(id, undefined, now, (service, slot, step) => service.onPingAnswered(slot, counts, step));
  }

  /** A `ping` could not be delivered, or nobody answered it in time. */
  onPingFailed(id: InstanceId, now: number): Effect[] {
    return this.#at(id, undefined, now, (_service, slot) => slot.onPingFailed());
  }

  /** A process has ended, whatever the reason. Also the answer to a `kill` of one that was gone already. */
  onExit(id: InstanceId, pid: number, status: ExitStatus, now: number): Effect[] {
    return this.#at(id, pid, now, (service, slot, step) => service.onExit(slot, status, step));
  }

  /** Somebody waits for an instance of a service: `isUp`, or `failure` of its view, says how that ended. */
  demand(name: string, now: number): Effect[] {
    return this.#step(now, (step) => this.#services.get(name)?.demand(step));
  }

  /** Somebody calls one release of a service, which may sleep while the others run. */
  demandRelease(name: string, release: number, now: number): Effect[] {
    return this.#step(now, (step) => this.#services.get(name)?.demandRelease(release, step));
  }

  /** Tells what the release before a canary has answered on other nodes since the canary began. */
  setCallsElsewhere(name: string, counts: CallCounts): void {
    const rollout = this.#services.get(name)?.trial.rollout;
    if (rollout !== undefined) rollout.elsewhere = counts;
  }

  /** As many instances shall run as the spec says, whatever calls and idleness have made of that. */
  rescale(name: string, now: number): Effect[] {
    return this.#step(now, (step) => this.#services.get(name)?.rescale(step));
  }

  /** The autoscaler has evaluated a service. It may exceed `replicas` only while the spec says `isScaled`. */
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

  /** Every process of a service shall be a fresh one. Also ends a crash loop. */
  restart(name: string, now: number): Effect[] {
    return this.#step(now, (step) => this.#services.get(name)?.restart(step));
  }

  /** One process shall make way for a fresh one. */
  renew(id: InstanceId, pid: number, now: number): Effect[] {
    return this.#at(id, pid, now, (service, slot, step) => service.renew(slot, step));
  }

  /** An instance's recent failures were the fault of an event, and do not count towards a crash loop. */
  resetFailures(id: InstanceId, now: number): Effect[] {
    return this.#at(id, undefined, now, (_, slot) => {
      if (slot.phase === "crash-looping" && !slot.hasConflict) slot.revive(now);
      slot.failures = 0;
    });
  }

  /**
   * The instances of a service lack something because they began beside those before them: see
   * `ServiceReconciler.restartStopFirst`.
   */
  restartStopFirst(name: string, reason: string, now: number): Effect[] {
    return this.#step(now, (step) => this.#services.get(name)?.restartStopFirst(reason, step));
  }

  /** Everything goes, and nothing starts any more. */
  drainAll(now: number): Effect[] {
    return this.#step(now, (step) => {
      this.#isClosed = true;
      for (const service of this.#services.values()) {
        service.desired.close();
        service.reconcile(step);
      }
    });
  }

  /** Time has passed. */
  tick(now: number): Effect[] {
    return this.#step(now, (step) => {
      for (const service of this.#services.values()) service.tick(step);
    });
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

  /** How a service is; undefined when there is no such service. */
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

  /** The course of an input: time first, then the event, then the instances that may start because of it. */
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

  /** An input about one slot; without effect when that is gone, or has another process by now. */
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

  /** Whoever was not listening cannot say that others were silent: the time since the last input is given to everybody. */
  #postponeLost(now: number): void {
    if (now - this.#nextTickAt < SUSPENDED_MS) return;
    const lostMs = now - this.#now + RESUME_GRACE_MS;
    for (const service of this.#services.values()) service.postpone(lostMs);
  }

  #openGate(step: StepContext): void {
    const services = [...this.#services.values()];
    const ready = services.flatMap((service) => {
      const isAwaited = service.isAwaited && !service.isUp;
      const isUrgent = isAwaited && ![...service.slots.values()].some(({ isStarting }) => isStarting);
      return service.ready(step.now).map((slot) => ({ slot, isAwaited, isUrgent }));
    });
    if (ready.length === 0) return;
    const starting = services.flatMap(({ slots }) => [...slots.values()]).filter(({ isStarting }) => isStarting).length;
    const startingMax = Math.min(this.#options.startingMax, Math.max(1, this.startHeadroom()));
    for (const slot of admit(ready, starting, startingMax)) {
      const isHeld = this.#services.get(slot.id.service)!.holds(slot);
      slot.spawn(isHeld, step.now);
      step.emit({ kind: "spawn", id: slot.id, release: slot.release, isHeld });
    }
  }

  #create(name: string): ServiceReconciler {
    const service = this.#services.get(name) ?? new ServiceReconciler(name);
    if (this.#isClosed) service.desired.close();
    this.#services.set(name, service);
    return service;
  }
}
