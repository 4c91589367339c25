import { availableParallelism } from "node:os";
import { DEV_VARIABLE, type IdleLoad, type InstanceLoad } from "../../service/agent_api/mod.ts";
import { answerWithin, type CellError, SECOND, toCellError } from "../../base/mod.ts";
import type { StoredSandbox } from "../../host/sandbox/mod.ts";
import type { Variables } from "../../fleet/artifacts/mod.ts";
import { checkDataDisk, formatInstanceId, recordPrefix, recordStage, socketFile } from "../../host/home/mod.ts";
import { appendSystemLine, removeLogs } from "../../host/logs/mod.ts";
import { bootMs, commandOf, isWorking, treeCpuMs } from "../../host/sys/mod.ts";
import { ActivationWaiters } from "./activation_waiters.ts";
import type { FoundWorker } from "./worker_adoption.ts";
import { DeployedServices } from "../deployed/mod.ts";
import {
  type Effect,
  type ExitStatus,
  type Failure,
  type InstanceId,
  type InstanceView,
  type ResourceConflict,
  type ServiceSpec,
  SupervisorCore,
} from "../core/mod.ts";
import { portConflictOf } from "./port_conflict.ts";
import { ServiceErrors } from "./service_errors.ts";
import { specOf } from "./stored_service_spec.ts";
import { ProgressFollowers } from "./progress_followers.ts";
import { HeartbeatPages } from "./heartbeat_pages.ts";
import { ListingConflicts } from "./listing_conflicts.ts";
import { LostPortDetector } from "./lost_port_detector.ts";
import { MachineStalls } from "./machine_stalls.ts";
import { OomGuard } from "./oom_guard.ts";
import { ping, type Pong, ProcessManager, type ReleaseSandboxes, timeoutsOf } from "../process/mod.ts";
import { RestartCounts } from "./restart_counts.ts";
import { ScaledServices, type ScalingOptions } from "../autoscaler/mod.ts";
import { OUT_MS_MAX, programReportIn } from "../../service/proxy_protocol/mod.ts";
import type { RoleEntry } from "../../service/role/mod.ts";
import type { ReleaseCode, StateStore, StoredRelease, StoredService } from "../state/mod.ts";
import { StartMonitor } from "./start_monitor.ts";
import { TickTimer } from "./tick_timer.ts";
import { StartPermissionWaiters } from "./start_permission_waiters.ts";
import { recordRolloutResult, type ResultEffect } from "./record_rollout_result.ts";
import { usedServicesOf, UsedServiceWaits } from "./used_service_waits.ts";
import { WorkerStats } from "./worker_stats.ts";
import { type BeforeReleaseRuns, type TaskLeases, Tasks } from "../tasks/mod.ts";
import { beforeReleaseRunsOf, blockOf } from "./before_release.ts";
import type { ImageWaits, NodeImages } from "../images/mod.ts";
import { imageWaitsOf } from "./missing_images.ts";
import { PendingSyncs } from "./pending_syncs.ts";
import { updateSharedView } from "./shared_view.ts";

/** The retry delay after a rollout result could not be stored, as on a full disk. */
const STORE_RETRY_MS = 5 * SECOND;
/** How long the agent waits after SIGKILL. A process that is still there is blocked in the kernel. */
const KILLED_MS_MAX = 2 * SECOND;

/** The dependencies and options of `Supervisor`. */
export interface SupervisorOptions extends ScalingOptions {
  readonly store: StateStore;
  readonly images: NodeImages;
  /** The roles that run inside this process. */
  readonly inProcessRoles: readonly RoleEntry[];
  /** Whether a service is to be ignored, as if it were not deployed. */
  readonly isOff: (service: StoredService) => boolean;
  /** Returns the environment variables for a worker of a release. If it throws, the worker's start fails. */
  environmentOf?(service: string, release: ReleaseCode): Variables;
  leases?(): TaskLeases;
  /** Whether another node has an instance of a service that answers. */
  isUpElsewhere?(service: string): boolean;
  /** Called after a service was reloaded from the store. */
  onReloaded(service: string): void;
  /** Called after an event concerning an instance of the service. */
  onEvent?(service: string): void;
  /** Called after an instance has ended unasked. */
  onCrash?(id: InstanceId, release: StoredRelease, reason: string): void;
  /** Called after a release has failed its trial. */
  onAborted?(service: string, release: StoredRelease, failure: Failure): void;
  /** Called after effects were applied, when services or instances may have changed. */
  onApplied?(): void;
  readonly workerCommand: readonly string[];
  readonly sandboxes: ReleaseSandboxes | undefined;
}

type EffectOf<Kind extends Effect["kind"]> = Extract<Effect, { kind: Kind }>;

/**
 * Connects the core to processes, the clock and the store: it passes events in and performs the resulting effects. It
 * has one timer and one queue of effects, so the core is never re-entered.
 */
export class Supervisor {
  readonly deployed: DeployedServices;
  readonly core: SupervisorCore;
  readonly processes: ProcessManager;
  readonly activations = new ActivationWaiters();
  readonly followers = new ProgressFollowers();
  readonly workers = new WorkerStats();
  readonly heldWorkers = new StartPermissionWaiters();
  readonly syncs: PendingSyncs = new PendingSyncs(() => this.now());
  readonly pages: HeartbeatPages;
  readonly sandboxes: ReleaseSandboxes | undefined;
  readonly lostPorts: LostPortDetector;
  readonly scaled: ScaledServices;
  readonly tasks: Tasks;
  /** Services whose logs are kept when they leave this node, because no user has removed them. */
  readonly sparedLogs = new Set<string>();
  #beforeRelease: BeforeReleaseRuns | undefined;
  readonly #imageWaits: ImageWaits;
  readonly #errors: ServiceErrors;
  readonly #restarts: RestartCounts;
  readonly #starts: StartMonitor;
  readonly #listings: ListingConflicts;
  readonly #queue: Effect[] = [];
  #isApplying = false;
  #isEnding = false;
  readonly #timer = new TickTimer(() => this.#attempt("supervising the services", () => this.tick()));
  readonly #memory = new OomGuard();
  readonly #stalls = new MachineStalls({
    bootMs,
    isWorking,
    treeCpuMs,
    pidsOf: (service) => this.core.unprovenPids(service),
    onLost: (service, lostMs) => this.apply(this.core.extendStarts(service, lostMs, this.now())),
  });
  readonly #usedServices = new UsedServiceWaits({
    isUp: (service) => this.core.isUp(service) || this.options.isUpElsewhere?.(service) === true,
    isDeployed: (service) => this.deployed.get(service) !== undefined,
    resetFailures: (service) => {
      const instances = this.core.instances().filter(({ id }) => id.service === service);
      this.apply(instances.flatMap(({ id }) => this.core.resetFailures(id, this.now())));
    },
    log: (line) => this.options.log(line),
  });
  #onAllEnded: (() => void) | undefined;

  constructor(private readonly options: SupervisorOptions) {
    const { store, inProcessRoles, isOff, workerCommand, heartbeatMs, log } = options;
    this.sandboxes = options.sandboxes;
    this.#listings = new ListingConflicts((release) => this.sandboxes?.givesOwnView(release) === true, log);
    this.deployed = new DeployedServices(store, isOff, options.onReloaded);
    this.#imageWaits = imageWaitsOf(this, store, options.images);
    this.#restarts = new RestartCounts(store, log);
    const timing = {
      heartbeatMs,
      startingMax: availableParallelism(),
      ...DEV_VARIABLE in process.env && { settleMs: 0 },
    };
    this.core = new SupervisorCore(timing, Math.random, () => this.#memory.startHeadroom());
    for (const { name } of this.deployed.all()) this.core.setRestarts(name, this.#restarts.read(name));
    this.#errors = new ServiceErrors(this.core, this.deployed, this.#stalls);
    this.pages = new HeartbeatPages(heartbeatMs, (id, pid, load, ageMs) => this.#onIdleHeartbeat(id, pid, load, ageMs));
    this.lostPorts = new LostPortDetector(this.core, this.deployed, (effects) => this.apply(effects));
    this.#starts = new StartMonitor(this.core, (effects) => this.apply(effects));
    this.scaled = new ScaledServices(this, options);
    this.tasks = new Tasks({
      workerCommand,
      sandboxes: this.sandboxes,
      leases: () => options.leases?.(),
      environmentOf: (service, code) => options.environmentOf?.(service, code) ?? code.env,
      isDeployed: (service) => this.deployed.get(service) !== undefined,
    });
    this.processes = new ProcessManager({
      workerCommand,
      sandboxes: this.sandboxes,
      inProcessRoles,
      log,
      onExit: (id, pid, status) => this.#onExit(id, pid, status),
    });
  }

  /** Returns the monotonic time. */
  now(): number {
    return performance.now();
  }

  /** Adopts a running worker. It is drained if the desired state has no place for it. */
  adopt({ id, release, species, pid }: FoundWorker, stored?: readonly StoredSandbox[]): void {
    this.workers.adopted(id, pid, this.now());
    this.processes.adopt(id, pid, stored);
    this.#stalls.watch(id.service);
    const known = this.#releaseOf(id.service, release);
    const timeouts = timeoutsOf(known?.package ?? commandOf(pid).at(-1));
    this.apply(this.core.adopt({ id, release, species, pid, timeouts }, this.now()));
  }

  /** Starts supervising, and starts the missing instances. */
  begin(): void {
    for (const { name } of this.deployed.all()) this.#showFiles(name);
    this.scaled.review();
    for (const service of this.deployed.all()) this.apply(this.core.setSpec(this.#specOf(service), this.now()));
    this.#beforeRelease = beforeReleaseRunsOf(this, this.options.store, this.options.images);
    this.tick();
  }

  /** Passes a service's stored state to the core. Call it after the service was changed or removed. */
  reload(name: string): void {
    this.#follow(name, this.deployed.reload(name));
  }

  /** Passes a service to the core again, after a change that is not part of its stored state. */
  refreshSpec(name: string): void {
    const service = this.deployed.get(name);
    if (service === undefined) return;
    this.apply(this.core.setSpec(this.#specOf(service), this.now()));
    this.options.onEvent?.(name);
  }

  /** Applies a change that could not be stored; undefined removes the service. The next `reload` undoes it. */
  applyUnstored(name: string, service: StoredService | undefined): void {
    this.deployed.replace(name, service);
    this.#follow(name, service);
  }

  #follow(name: string, service: StoredService | undefined): void {
    this.scaled.review(name);
    this.#showFiles(name);
    if (service !== undefined) this.sparedLogs.delete(name);
    if (service !== undefined) return this.apply(this.core.setSpec(this.#specOf(service), this.now()));
    this.#restarts.forget(name);
    this.#stalls.forget(name);
    this.apply(this.core.removeService(name, this.now()));
    this.#forget(name);
  }

  /** Resets the instance count to the requested one, undoing wake-ups and idle stops. */
  rescale(service: string): void {
    this.apply(this.core.rescale(service, this.now()));
  }

  /** Replaces every instance of a service. */
  restart(service: string): void {
    this.apply(this.core.restart(service, this.now()));
  }

  /** Wakes a service for a caller. Resolves to its instance count when an instance answers. */
  async wake(service: string, signal: AbortSignal | undefined): Promise<number> {
    const answer = this.activations.wait(service, signal);
    this.apply(this.core.demand(service, this.now()));
    this.scaled.onWaiting(service, this.activations.countOf(service));
    return await answer;
  }

  /** Resolves when a held worker may run its service's code. */
  async awaitStartPermission(id: InstanceId, pid: number, signal: AbortSignal | undefined): Promise<void> {
    const permission = this.heldWorkers.wait(pid, signal);
    this.apply(this.core.onHeld(id, pid, this.now()));
    await permission;
  }

  onRegistered(id: InstanceId, pid: number, species: string): void {
    this.processes.showSocket(id);
    this.deployed.hasAnswered(id.service);
    this.apply(this.core.onRegistered(id, pid, species, this.now()));
  }

  /** Handles a heartbeat that is `ageMs` old. Returns "unknown" if the worker must register again. */
  onHeartbeat(id: InstanceId, pid: number, load: InstanceLoad, ageMs = 0): "known" | "unknown" {
    const effects = this.core.onHeartbeat(id, pid, load, this.now(), ageMs, this.tasks.spares(id));
    if (effects === "unknown") return "unknown";
    this.workers.reported(id, pid, load);
    this.processes.watchLog(id);
    this.sandboxes?.followResolver(this.processes.planOf(id));
    this.#memory.poll();
    this.apply(effects);
    return this.scaled.onHeartbeat(id.service, pid, load) === "known" ? "known" : "unknown";
  }

  /** Whether a service may have callers. False if it is down and has never answered since this agent started. */
  mayHaveCallers(service: string): boolean {
    return this.deployed.isKnownToAnswer(service) || this.core.service(service)?.state !== "down";
  }

  /** Returns the error of a service's last change. A rollback is reported only once the service has settled. */
  failureOf(service: string, isSettled: boolean): CellError | undefined {
    const undone = isSettled ? this.deployed.failureOf(service) ?? this.scaled.failureOf(service) : undefined;
    return undone ?? this.#errors.ofRunningRelease("ABORTED", service);
  }

  /** Performs effects, and the further effects that they cause. */
  apply(effects: readonly Effect[]): void {
    this.#queue.push(...effects);
    if (this.#isApplying) return;
    this.#isApplying = true;
    for (let effect = this.#queue.shift(); effect !== undefined; effect = this.#queue.shift()) {
      const { kind } = effect;
      this.#attempt(kind, () => this.#perform(effect));
    }
    this.#isApplying = false;
    this.#attempt(
      "answering who waits",
      () => this.activations.settle((service) => this.#errors.availability(service, this.#isEnding)),
    );
    this.#attempt("looking for lost ports", () => this.lostPorts.check(this.now()));
    this.#attempt("starting before_release", () => this.#beforeRelease?.review());
    this.#starts.review();
    this.followers.wake();
    this.options.onApplied?.();
    this.#timer.set(this.core.nextTickAt() - this.now());
  }

  /** Reads the idle heartbeats, and lets the core handle its deadlines. */
  tick(): void {
    this.pages.read();
    this.apply(this.core.tick(this.now(), this.syncs.recent(), (id) => this.tasks.spares(id)));
  }

  /** Drains one service ahead of the others during a shutdown. It stays deployed. */
  endEarly(service: string): void {
    this.apply(this.core.removeService(service, this.now()));
  }

  /** Drains all instances, and resolves when they have exited. Kills those that remain after `timeoutMs`. */
  async end(timeoutMs: number): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#onAllEnded = resolve;
    this.#isEnding = true;
    this.scaled.end();
    const tasksEnded = this.tasks.end();
    this.apply(this.core.drainAll(this.now()));
    if (this.processes.size === 0) resolve();
    const killing = setTimeout(() => this.processes.killAll(), timeoutMs);
    const leaving = setTimeout(resolve, timeoutMs + KILLED_MS_MAX);
    await Promise.all([promise, answerWithin(tasksEnded, timeoutMs)]);
    clearTimeout(killing);
    clearTimeout(leaving);
    this.#timer.clear();
  }

  /** Handles a heartbeat from shared memory. Its missing fields come from the worker's last full heartbeat. */
  #onIdleHeartbeat(id: InstanceId, pid: number, idle: IdleLoad, ageMs: number): "known" | "unknown" {
    const told = this.workers.loadOf({ id, pid });
    let answer: "known" | "unknown" = "unknown";
    if (told !== null) {
      this.#attempt("a heartbeat", () => answer = this.onHeartbeat(id, pid, { ...told, ...idle }, ageMs));
    }
    return answer;
  }

  #perform(effect: Effect): void {
    switch (effect.kind) {
      case "spawn":
        return this.#spawn(effect);
      case "proceed":
        this.#showFiles(effect.id.service, this.#viewOf(effect.id)?.release);
        return this.heldWorkers.proceed(this.processes.pidOf(effect.id));
      case "drain":
        this.lostPorts.ending(effect.id);
        return this.processes.drain(effect.id);
      case "kill":
        return this.processes.kill(effect.id);
      case "ping":
        return void this.#ping(effect.id);
      case "promote":
      case "abort":
      case "limit":
        return this.#settle(effect);
      case "remember":
        return this.#remember(effect);
      case "undone":
        return this.#undone(effect.service, effect);
      case "event":
        return this.#tell(effect);
    }
  }

  #spawn(effect: EffectOf<"spawn">): void {
    const { id, release, isHeld } = effect;
    const code = this.#releaseOf(id.service, release);
    const wait = code && this.tasks.startWait(id.service, code);
    // The slot stays "spawning" meanwhile, so the wait counts as no failure.
    if (wait !== undefined) return void wait.then(() => this.#isEnding || this.apply([effect]));
    let pid: number;
    try {
      if (code === undefined) throw new Error(`release ${release} is gone`);
      if (this.#viewOf(id)?.state === "draining") throw new Error("it was stopped meanwhile");
      if (this.#imageWaits.blockOf(id.service, code)) throw new Error("its image is missing, and is pulled again");
      this.#memory.assertHeadroom();
      checkDataDisk(id.service);
      const env = this.options.environmentOf?.(id.service, code) ?? code.env;
      if (!isHeld) this.#showFiles(id.service, release);
      pid = this.processes.spawn(id, { release, package: code.package, env, marks: code.marks, isHeld });
    } catch (error) {
      // A missing lease is expected when the service moves to another node: the lease is released just before the stop.
      const lacksLease = this.lacksLease(id.service, code);
      this.#queue.push(...this.core.onSpawnFailed(id, (error as Error).message, this.now(), lacksLease));
      return;
    }
    this.#queue.push(...this.core.onSpawned(id, pid, this.now()));
    this.#stalls.watch(id.service);
    this.#restarts.write(this.core.instances().filter((instance) => instance.id.service === id.service));
  }

  #showFiles(service: string, starting?: number): void {
    this.#attempt(`showing the files of ${service}`, () => updateSharedView(this.deployed.get(service), starting));
  }

  #releaseOf(service: string, release: number): StoredRelease | undefined {
    return this.deployed.get(service)?.releases.find(({ number }) => number === release);
  }

  #viewOf({ service, number }: InstanceId): InstanceView | undefined {
    return this.core.instances().find(({ id }) => id.service === service && id.number === number);
  }

  async #ping(id: InstanceId): Promise<void> {
    const pid = this.processes.pidOf(id);
    const pong = await pingInstance(id).catch(() => undefined);
    // Ignore the result if the process has exited meanwhile, so that it does not count for its successor.
    if (pid === undefined || this.processes.pidOf(id) !== pid) return;
    this.#attempt("ping", () => {
      if (pong?.hello.pid !== pid) return this.apply(this.core.onPingFailed(id, this.now()));
      this.deployed.hasAnswered(id.service);
      // The worker does not end for maintenance, and does not know whether its release is on trial.
      const { problem, maintenanceMs = 0 } = programReportIn(pong!.hello);
      if (maintenanceMs >= OUT_MS_MAX) {
        this.apply(this.core.onUnfit(id, `fails its health check: ${problem}`, this.now()));
      }
      this.apply(this.core.onPingAnswered(id, pong!.counts, this.now()));
    });
  }

  /** Stores a rollout result, and only then passes the new spec to the core. */
  #settle(effect: ResultEffect): void {
    const { service } = effect;
    const advice = effect.kind === "abort"
      ? this.#beforeRelease?.adviceAfterSuccess(service, effect.release)
      : undefined;
    const tried = effect.kind === "abort" && this.#releaseOf(service, effect.release);
    try {
      if (!recordRolloutResult(effect, this.deployed, this.options.store)) return;
      const undone = this.deployed.failureOf(service);
      this.reload(service);
      // Restore the failure that `reload` cleared: a release may be promoted with fewer instances than its deploy
      // requested.
      if (undone !== undefined) this.deployed.failed(service, undone);
    } catch (error) {
      const seconds = STORE_RETRY_MS / SECOND;
      this.options.log(`error: ${service}: ${toCellError(error).message}; trying again in ${seconds} s`);
      setTimeout(() => this.apply([effect]), STORE_RETRY_MS).unref();
      return;
    }
    if (effect.kind === "promote") this.#stalls.forget(service);
    else this.#undone(service, effect, advice);
    if (effect.kind === "abort" && tried) this.options.onAborted?.(service, tried, effect);
  }

  /**
   * Persists the service's `swap` setting, which says whether old instances stop before new ones start. The core has
   * already switched to the new value.
   */
  #remember({ service, swap }: EffectOf<"remember">): void {
    if (this.deployed.get(service) === undefined) return;
    this.options.store.configure(service, { swap });
    this.deployed.refresh(service);
  }

  /** Records a failed change. It reads the log now, because the failed instance may be restarted soon. */
  #undone(service: string, failure: Failure, advice?: string): void {
    this.#stalls.onFailure(service);
    const error = this.#errors.ofFailure("ABORTED", service, failure);
    if (advice !== undefined) {
      error.message += `\n${advice}`;
      this.options.log(`${service}: ${advice}`);
    }
    this.deployed.failed(service, error);
  }

  #tell({ service, number, level, message, isRepeated }: EffectOf<"event">): void {
    const instance = number === undefined ? undefined : formatInstanceId({ service, number });
    const text = `${instance ?? service}: ${message}`;
    if (!isRepeated) this.options.log(level === "info" ? text : `${level}: ${text}`);
    if (instance !== undefined) appendSystemLine(instance, message);
    this.options.onEvent?.(service);
    const view = this.core.service(service);
    if (view === undefined) return;
    this.followers.tell(service, { phase: view.phase, ...view.arrived, message: text });
  }

  #onExit(id: InstanceId, pid: number, status: ExitStatus): void {
    const upMs = this.#upMsOf(id);
    this.workers.ended(id, pid);
    this.pages.close(id);
    this.scaled.onExit(id.service, pid);
    this.#attempt("the end of a worker", () => {
      const conflict = portConflictOf(id, status, upMs, this.core.instances()) ?? this.#listingConflictOf(id);
      const isOutOfMemory = this.#memory.hasEnded(status);
      const ended = this.#viewOf(id);
      const lacksLease = this.lacksLease(id.service, ended && this.#releaseOf(id.service, ended.release));
      if (ended?.state !== "draining") this.#stalls.onFailure(id.service);
      this.apply(this.core.onExit(id, pid, { ...status, conflict, isOutOfMemory, lacksLease }, this.now()));
      // The core keeps the slot, with the reason, only if the instance is to start again.
      const view = this.#viewOf(id);
      const release = view && this.#releaseOf(id.service, view.release);
      if (release === undefined || view?.reason === undefined) return;
      this.options.onCrash?.(id, release, view.reason);
      this.#usedServices.onCrash(id.service, usedServicesOf(release.package));
    });
    this.#forget(id.service);
    if (this.processes.size === 0) this.#onAllEnded?.();
  }

  /** Whether a release needs the service's lease, and this node does not have it. */
  lacksLease(service: string, release: ReleaseCode | undefined): boolean {
    return release?.marks.isLeased === true && this.options.leases?.().fenceOf(service) === undefined;
  }

  #listingConflictOf(id: InstanceId): ResourceConflict | undefined {
    const service = this.deployed.get(id.service);
    const failed = this.#viewOf(id);
    const conflict = service && failed && this.#listings.conflictOf(service, failed, this.core.instances());
    if (conflict !== undefined) this.apply(this.core.setSpec(this.#specOf(service!), this.now()));
    return conflict;
  }

  /** Returns an instance's uptime; null if it is not up. */
  #upMsOf(id: InstanceId): number | null {
    const view = this.#viewOf(id);
    return view === undefined ? null : this.workers.uptimeMs(view, this.now());
  }

  #specOf(service: StoredService): ServiceSpec {
    return specOf(service, {
      swap: this.#listings.swapOf(service),
      isRole: this.deployed.isRole(service.name),
      blockOf: (release) => this.#imageWaits.blockOf(service.name, release) ?? blockOf(release),
    });
  }

  /** Deletes the logs and stage of a removed service once its last instance has exited. Its data stays. */
  #forget(service: string): void {
    if (this.deployed.get(service) !== undefined || this.core.service(service) !== undefined) return;
    this.#attempt(`forgetting the stage of ${service}`, () => recordStage(service, undefined));
    this.#attempt(`forgetting the prefix of ${service}`, () => recordPrefix(service, undefined));
    if (!this.sparedLogs.has(service)) this.#attempt(`removing the logs of ${service}`, () => removeLogs(service));
  }

  /** Runs `work` and logs any error, so that one failure does not stop the agent. */
  #attempt(what: string, work: () => void): void {
    try {
      work();
    } catch (error) {
      this.options.log(`error: ${what}: ${toCellError(error).message}`);
    }
  }
}

/** Pings the process that listens at an instance's socket. */
async function pingInstance(id: InstanceId): Promise<Pong> {
  return await ping(socketFile(formatInstanceId(id)));
}
