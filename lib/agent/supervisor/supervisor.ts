import { availableParallelism } from "node:os";
import { DEV_VARIABLE, type IdleLoad, type InstanceLoad } from "../../service/agent_api/mod.ts";
import { answerWithin, type CellError, logFailure, SECOND } from "../../base/mod.ts";
import type { StoredSandbox } from "../../host/sandbox/mod.ts";
import { recordPrefix, recordStage } from "../../host/home/mod.ts";
import { removeLogs } from "../../host/logs/mod.ts";
import { bootMs, commandOf, isWorking, treeCpuMs } from "../../host/sys/mod.ts";
import { ActivationWaiters } from "./activation_waiters.ts";
import { pingInstance } from "./ping_instance.ts";
import { reportEvent } from "./report_event.ts";
import { recordFailure, rememberSwap, settleRollout } from "./rollout_results.ts";
import { spawnWorker } from "./spawn_worker.ts";
import type { Supervision, SupervisorOptions } from "./supervision.ts";
import type { FoundWorker } from "./worker_adoption.ts";
import { DeployedServices } from "../deployed/mod.ts";
import { type Effect, type ExitStatus, type InstanceId, SupervisorCore } from "../core/mod.ts";
import { ServiceErrors } from "./service_errors.ts";
import { specOf } from "./stored_service_spec.ts";
import { ProgressFollowers } from "./progress_followers.ts";
import { HeartbeatPages } from "./heartbeat_pages.ts";
import { KeptRoots } from "./kept_roots.ts";
import { ListingConflicts } from "./listing_conflicts.ts";
import { LostPortDetector } from "./lost_port_detector.ts";
import { MachineStalls } from "./machine_stalls.ts";
import { OomGuard } from "./oom_guard.ts";
import { ProcessManager, type ReleaseSandboxes, timeoutsOf } from "../process/mod.ts";
import { RecentCrashes } from "./recent_crashes.ts";
import { RestartCounts } from "./restart_counts.ts";
import { ScaledServices } from "../autoscaler/mod.ts";
import type { ReleaseCode, StoredService } from "../../state/mod.ts";
import { StartMonitor } from "./start_monitor.ts";
import { TickTimer } from "./tick_timer.ts";
import { StartPermissionWaiters } from "./start_permission_waiters.ts";
import { UsedServiceWaits } from "./used_service_waits.ts";
import { reportExit } from "./worker_exit.ts";
import { WorkerStats } from "./worker_stats.ts";
import { type BeforeReleaseRuns, Tasks } from "../tasks/mod.ts";
import { beforeReleaseRunsOf, blockOf } from "./before_release.ts";
import type { ImageWaits } from "../images/mod.ts";
import { imageWaitsOf } from "./missing_images.ts";
import { PendingSyncs } from "./pending_syncs.ts";
import { updateSharedView } from "./shared_view.ts";
import { HostPathWaits } from "./host_path_waits.ts";
import { unrestoredBlockOf } from "./unrestored_block.ts";
import { abortCandidate } from "./abort_candidate.ts";

/** How long the agent waits after SIGKILL. A process that is still there is blocked in the kernel. */
const KILLED_MS_MAX = 2 * SECOND;

/**
 * Connects the core to processes, the clock and the store: it passes events in and performs the resulting effects. It
 * has one timer and one queue of effects, so the core is never re-entered.
 */
export class Supervisor implements Supervision {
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
  beforeRelease: BeforeReleaseRuns | undefined;
  readonly imageWaits: ImageWaits;
  readonly hostPathWaits: HostPathWaits = new HostPathWaits({
    review: (service) => this.isEnding || this.refreshSpec(service),
    abort: (service, release, reason) => abortCandidate(this, service, release, reason),
  });
  readonly errors: ServiceErrors;
  readonly restarts: RestartCounts;
  readonly crashes = new RecentCrashes();
  readonly #starts: StartMonitor;
  readonly listings: ListingConflicts;
  readonly roots: KeptRoots = new KeptRoots(this);
  readonly #queue: Effect[] = [];
  #isApplying = false;
  isEnding = false;
  readonly #timer = new TickTimer(() => this.attempt("supervising the services", () => this.tick()));
  readonly memory = new OomGuard();
  readonly stalls: MachineStalls = new MachineStalls({
    bootMs,
    isWorking,
    treeCpuMs,
    pidsOf: (service) => this.core.unprovenPids(service),
    onLost: (service, lostMs) => this.apply(this.core.extendStarts(service, lostMs, this.now())),
  });
  readonly usedServices: UsedServiceWaits = new UsedServiceWaits({
    isUp: (service) => this.core.isUp(service) || this.options.isUpElsewhere?.(service) === true,
    isDeployed: (service) => this.deployed.get(service) !== undefined,
    resetFailures: (service) =>
      this.apply(this.core.instancesOf(service).flatMap(({ id }) => this.core.resetFailures(id, this.now()))),
    log: (line) => this.options.log(line),
  });
  #onAllEnded: (() => void) | undefined;

  constructor(readonly options: SupervisorOptions) {
    const { store, inProcessRoles, isOff, workerCommand, heartbeatMs, log } = options;
    this.sandboxes = options.sandboxes;
    this.listings = new ListingConflicts((release) => this.sandboxes?.givesOwnView(release) === true, log);
    this.deployed = new DeployedServices(store, isOff, options.onReloaded);
    this.imageWaits = imageWaitsOf(this);
    this.restarts = new RestartCounts(store, log);
    const timing = {
      heartbeatMs,
      startingMax: availableParallelism(),
      ...DEV_VARIABLE in process.env && { settleMs: 0 },
    };
    this.core = new SupervisorCore(timing, Math.random, () => this.memory.startHeadroom());
    for (const { name } of this.deployed.all()) this.core.setRestarts(name, this.restarts.read(name));
    this.errors = new ServiceErrors(this.core, this.deployed, this.stalls);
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
    this.stalls.watch(id.service);
    const known = this.deployed.release(id.service, release);
    this.attempt(`keeping the files of ${id.service}`, () => this.roots.adopt(id, release));
    const timeouts = timeoutsOf(known?.package ?? commandOf(pid).at(-1));
    this.apply(this.core.adopt({ id, release, species, pid, timeouts }, this.now()));
  }

  /** Starts supervising, and starts the missing instances. */
  begin(): void {
    for (const { name } of this.deployed.all()) this.showFiles(name);
    this.scaled.review();
    for (const service of this.deployed.all()) this.passSpec(service);
    this.beforeRelease = beforeReleaseRunsOf(this);
    this.tick();
  }

  /** Passes a service's stored state to the core. Call it after the service was changed or removed. */
  reload(name: string): void {
    this.#follow(name, this.deployed.reload(name));
  }

  /** Builds the spec of a service, and passes it to the core. */
  passSpec(service: StoredService): void {
    const spec = specOf(service, {
      swap: this.roots.stopsFirst(service) ? "after" : this.listings.swapOf(service),
      isRole: this.deployed.isRole(service.name),
      blockOf: (release) =>
        unrestoredBlockOf(service.name) ?? this.imageWaits.blockOf(service.name, release) ??
          this.hostPathWaits.blockOf(service.name, release) ??
          blockOf(release),
    });
    this.apply(this.core.setSpec(spec, this.now()));
  }

  /** Passes a service to the core again, after a change that is not part of its stored state. */
  refreshSpec(name: string): void {
    const service = this.deployed.get(name);
    if (service === undefined) return;
    this.passSpec(service);
    this.options.onEvent?.(name);
  }

  /** Applies a change that could not be stored; undefined removes the service. The next `reload` undoes it. */
  applyUnstored(name: string, service: StoredService | undefined): void {
    this.deployed.replace(name, service);
    this.#follow(name, service);
  }

  #follow(name: string, service: StoredService | undefined): void {
    this.scaled.review(name);
    this.showFiles(name);
    this.attempt(`removing old files of ${name}`, () => this.roots.prune(name));
    if (service !== undefined) this.sparedLogs.delete(name);
    if (service !== undefined) return this.passSpec(service);
    this.restarts.forget(name);
    this.crashes.forget(name);
    this.stalls.forget(name);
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
    this.memory.poll();
    this.apply(effects);
    return this.scaled.onHeartbeat(id.service, pid, load) === "known" ? "known" : "unknown";
  }

  /** The pids of a service's workers. */
  pidsOf(service: string): number[] {
    return this.core.instancesOf(service).flatMap(({ id }) => this.processes.pidOf(id) ?? []);
  }

  /** Whether a service may have callers. False if it is down and has never answered since this agent started. */
  mayHaveCallers(service: string): boolean {
    return this.deployed.isKnownToAnswer(service) || this.core.service(service)?.state !== "down";
  }

  /** Returns the error of a service's last change. A rollback is reported only once the service has settled. */
  failureOf(service: string, isSettled: boolean): CellError | undefined {
    const undone = isSettled ? this.deployed.failureOf(service) ?? this.scaled.failureOf(service) : undefined;
    return undone ?? this.errors.ofRunningRelease("ABORTED", service);
  }

  /** Performs effects, and the further effects that they cause. */
  apply(effects: readonly Effect[]): void {
    this.#queue.push(...effects);
    if (this.#isApplying) return;
    this.#isApplying = true;
    for (let effect = this.#queue.shift(); effect !== undefined; effect = this.#queue.shift()) {
      const { kind } = effect;
      this.attempt(kind, () => this.#perform(effect));
    }
    this.#isApplying = false;
    this.attempt(
      "answering who waits",
      () => this.activations.settle((service) => this.errors.availability(service, this.isEnding)),
    );
    this.attempt("looking for lost ports", () => this.lostPorts.check(this.now()));
    this.attempt("starting before_release", () => this.beforeRelease?.review());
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
    this.isEnding = true;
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
      this.attempt("a heartbeat", () => answer = this.onHeartbeat(id, pid, { ...told, ...idle }, ageMs));
    }
    return answer;
  }

  #perform(effect: Effect): void {
    switch (effect.kind) {
      case "spawn":
        return spawnWorker(this, effect);
      case "proceed":
        this.showFiles(effect.id.service, this.core.instance(effect.id)?.release);
        return this.heldWorkers.proceed(this.processes.pidOf(effect.id));
      case "drain":
        this.lostPorts.ending(effect.id);
        return this.processes.drain(effect.id);
      case "kill":
        return this.processes.kill(effect.id);
      case "ping":
        return void pingInstance(this, effect.id);
      case "promote":
      case "abort":
      case "limit":
        return settleRollout(this, effect);
      case "remember":
        return rememberSwap(this, effect);
      case "undone":
        return recordFailure(this, effect.service, effect);
      case "event":
        return reportEvent(this, effect);
    }
  }

  /** See `updateSharedView`. */
  showFiles(service: string, starting?: number): void {
    this.attempt(`showing the files of ${service}`, () => updateSharedView(this.deployed.get(service), starting));
  }

  #onExit(id: InstanceId, pid: number, status: ExitStatus): void {
    const view = this.core.instance(id);
    const upMs = view === undefined ? null : this.workers.uptimeMs(view, this.now());
    this.workers.ended(id, pid);
    this.pages.close(id);
    this.scaled.onExit(id.service, pid);
    this.attempt(`freeing the files of ${id.service}`, () => this.roots.release(id));
    this.attempt("the end of a worker", () => reportExit(this, id, pid, status, upMs));
    this.attempt(`removing old files of ${id.service}`, () => this.roots.onEnded(id.service));
    this.attempt(`setting the alarm of ${id.service}`, () => this.options.onExit?.(id, pid));
    this.#forget(id.service);
    if (this.processes.size === 0) this.#onAllEnded?.();
  }

  /** Whether a release needs the service's lease, and this node does not have it. */
  lacksLease(service: string, release: ReleaseCode | undefined): boolean {
    return release?.marks.isLeased === true && this.options.leases?.().fenceOf(service) === undefined;
  }

  /** Deletes the logs and stage of a removed service once its last instance has exited. Its data stays. */
  #forget(service: string): void {
    if (this.deployed.get(service) !== undefined || this.core.service(service) !== undefined) return;
    this.attempt(`forgetting the stage of ${service}`, () => recordStage(service, undefined));
    this.attempt(`forgetting the prefix of ${service}`, () => recordPrefix(service, undefined));
    if (!this.sparedLogs.has(service)) this.attempt(`removing the logs of ${service}`, () => removeLogs(service));
  }

  /** Runs `work` and logs any error, so that one failure does not stop the agent. */
  attempt(what: string, work: () => void): void {
    logFailure(this.options.log, `error: ${what}`, work);
  }
}
