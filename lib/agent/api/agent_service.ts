import { availableParallelism, totalmem } from "node:os";
import type {
  AgentApi,
  Capacity,
  DeployAnswer,
  DeployPreview,
  DeployRequest,
  Finding,
  FindingsApi,
  Heartbeat,
  InstanceSandbox,
  InstanceStatus,
  MachineUsage,
  NodeStatus,
  ProcessReading,
  ProcessSpans,
  Progress,
  ReadingsApi,
  Registration,
  RegistrationAnswer,
  SiteRequests,
  SpanCursors,
} from "../../service/agent_api/mod.ts";
import { CellError, SPECIES_PATTERN } from "../../base/mod.ts";
import {
  assertUserServiceName,
  formatInstanceId,
  home,
  isHomeReadOnly,
  nameOwners,
  NUCLEUS,
  parseInstanceId,
} from "../../host/home/mod.ts";
import { currentCall } from "../../rpc/mod.ts";
import { assertOwnSandbox } from "../../service/mod.ts";
import {
  endingError,
  endsForPort,
  isStopped,
  type ServiceProgress,
  stoppedError,
  workerOf,
} from "../supervisor/mod.ts";
import type { InstanceId } from "../core/mod.ts";
import {
  type Code,
  codeOf,
  deploy,
  hasSingleRelease,
  type LocalServices,
  previewDeploy,
  type ReleaseRequest,
  retryBeforeRelease,
  singleInstanceError,
  staysStopped,
} from "../services/mod.ts";
import { type AgentSource, askGatewayRequests, machineUsage, NodeFindings } from "../health/mod.ts";
import { assertCount, assertTogether, scalingModeOf, unknownServiceError } from "../deployed/mod.ts";
import { isLent, type StoredService } from "../../state/mod.ts";
import { claimInstanceName } from "./claim_instance_name.ts";

/**
 * The maximum number of services on a node. This many, with their schemas and releases, fit into any machine's memory.
 */
export const SERVICES_MAX = 1000;

/** The progress that is reported for a service that was removed. */
const GONE: ServiceProgress = {
  progress: { phase: "settled", up: 0, wanted: 0 },
  isSettled: true,
  failure: undefined,
};

/** The operations on the agent's own process that the RPC handlers use. */
export interface AgentProcess extends AgentSource {
  readonly heartbeatMs: number;
  /** Ends the agent and all workers; resolves when the workers have ended. */
  shutdown(): Promise<void>;
  /** Re-executes the agent's binary. Resolves just before the `exec`. */
  upgrade(): Promise<void>;
}

/**
 * The agent's RPC handlers for the services of this node. A handler that changes state validates the request, stores
 * the change, and only then notifies the supervisor. So an acknowledged change survives a crash, and a change that
 * could not be stored has no effect.
 */
export class AgentService
  implements Omit<AgentApi, "reach" | "deployCanary" | "deployScaled">, FindingsApi, ReadingsApi {
  readonly #findings: NodeFindings;

  constructor(private readonly local: LocalServices, private readonly agent: AgentProcess) {
    this.#findings = new NodeFindings(local, agent);
  }

  status(): Promise<NodeStatus> {
    return Promise.resolve(this.agent.status());
  }

  instances(): Promise<InstanceStatus[]> {
    this.#supervisor.pages.read();
    return Promise.resolve(this.local.instances());
  }

  capacity(): Promise<Capacity> {
    return Promise.resolve({ cores: availableParallelism(), memoryBytes: totalmem() });
  }

  usage(): Promise<MachineUsage> {
    return Promise.resolve(machineUsage());
  }

  gatewayRequests(): Promise<SiteRequests[]> {
    return askGatewayRequests();
  }

  async readings(): Promise<ProcessReading[]> {
    return await (await import("../../service/inspect/mod.ts")).readProcesses();
  }

  async compressedReport(): Promise<Uint8Array> {
    return await (await import("../../service/inspect/mod.ts")).compressReport(this);
  }

  async spans(cursors: SpanCursors): Promise<ProcessSpans[]> {
    return await (await import("../../service/inspect/mod.ts")).readSpans(cursors);
  }

  async sandboxes(): Promise<InstanceSandbox[]> {
    return (await import("../../service/inspect/mod.ts")).instanceSandboxes();
  }

  findings(): Promise<Finding[]> {
    return this.#findings.all();
  }

  deploy(request: ReleaseRequest): Promise<DeployAnswer> {
    return this.#withCode(request, async (code) => {
      const answer = await deploy(request, code, this.local);
      this.local.prune();
      await this.local.announce();
      return answer;
    });
  }

  /** See `PreviewApi.previewDeploy`. */
  preview(request: ReleaseRequest): Promise<DeployPreview> {
    return this.#withCode(request, (code) => previewDeploy(request, code, this.local));
  }

  async scale(service: string, replicas: number): Promise<void> {
    assertCount(`scaling ${service}`, replicas);
    await this.#change(`scaling ${service}`, service, (stored) => {
      if (replicas > 1 && hasSingleRelease(stored.releases)) {
        throw singleInstanceError(`scaling ${service} to ${replicas} instances`);
      }
      assertTogether({ ...stored, replicas });
      this.local.store.adjust(service, (before) => ({
        // While a new release is on trial, the previous release's settings may have a lower `maxReplicas`.
        replicas: Math.min(replicas, before.maxReplicas ?? replicas),
        fixedAfter: scalingModeOf(before) === "auto" ? before.replicas : before.fixedAfter,
        stopped: staysStopped(stored),
      }));
    });
    this.#supervisor.rescale(service);
  }

  stop(service: string): Promise<void> {
    return this.#change(`stopping ${service}`, service, ({ releases }) => {
      const { store } = this.local;
      const candidate = releases.find(({ role }) => role === "candidate");
      store.atomically(() => {
        // Make the release on trial (the candidate) active, so that the service runs it at its next start. If it stayed
        // a candidate, its trial would start at once despite the stop.
        if (candidate !== undefined) store.promote(service, candidate.number);
        store.configure(service, { stopped: true });
      });
    });
  }

  async restart(service: string): Promise<void> {
    if (service === NUCLEUS) return await this.agent.upgrade();
    await this.#change(`restarting ${service}`, service, (stored) => {
      retryBeforeRelease(this.local.store, service, stored.releases.at(-1)!);
      if (stored.stopped) this.local.store.configure(service, { stopped: staysStopped(stored) });
    });
    this.#supervisor.restart(service);
  }

  async remove(service: string, species?: string): Promise<void> {
    const stored = this.#deployed.get(service);
    if (stored !== undefined && isLent(stored)) {
      const { authority } = stored.releases.at(-1)!.marks.origin!;
      const advice = `Run cell lend ${authority} --remove, or cell stop ${service}`;
      throw new CellError("FAILED_PRECONDITION", `removing ${service}: it is lent, and would come back. ${advice}`);
    }
    await this.removeAny(service, species);
  }

  /** Like `remove`, for lent services too. It is no RPC method. */
  async removeAny(service: string, species?: string): Promise<void> {
    await this.#change(`removing ${service}`, service, (stored) => {
      const { store } = this.local;
      // Prune unused packages before the service is removed, so that its draining instances keep their package.
      // Otherwise a deploy of another service could delete that package as long unused.
      this.local.prune();
      if (species === undefined) return store.remove(service);
      store.atomically(() => {
        store.removeSpecies(service, species);
        const isLeft = store.service(service)?.releases.every(({ role }) => role === "active") === true;
        const isProved = isLeft && stored.releases.some((one) => one.role === "candidate" && one.species !== species);
        if (stored.stopped && isProved) store.configure(service, { stopped: false });
      });
    });
    const { followers, core } = this.#supervisor;
    // Another caller may deploy the service again during the wait.
    const isBack = () => this.#deployed.get(service) !== undefined;
    await followers.until(service, () => isBack() || core.service(service) === undefined);
  }

  async *follow(service: string): AsyncGenerator<Progress, void, void> {
    const tried = this.#find(`following ${service}`, service).releases.find(({ role }) => role === "candidate")?.number;
    yield* this.#supervisor.followers.follow(
      service,
      () => this.#endOfTrial(service, tried) ?? this.#progressOf(service),
    );
  }

  async shutdown(): Promise<void> {
    if (isHomeReadOnly()) {
      throw new CellError(
        "FAILED_PRECONDITION",
        `stopping: the disk of ${home()} is read-only, and what is stopped cannot be started again there. ` +
          `To end the agent with its services anyway: kill ${process.pid}`,
      );
    }
    await this.agent.shutdown();
  }

  async activate(service: string): Promise<{ instances: number }> {
    this.local.assertOpen(`waking ${service}`);
    const stored = this.#deployed.get(service);
    if (stored === undefined) throw this.#unknown("", service, this.local.roles.adviceFor(service));
    if (isStopped(stored)) throw stoppedError(service);
    return { instances: await this.#supervisor.wake(service, currentCall()?.signal) };
  }

  gap(service: string): Promise<number | null> {
    this.#find(`asking for the downtime of ${service}`, service);
    return Promise.resolve(this.#supervisor.core.service(service)?.downtimeMs ?? null);
  }

  async endsForPort(service: string): Promise<boolean> {
    const stored = this.#find(`asking how ${service} is replaced`, service);
    return await endsForPort(stored, stored.swap, this.#supervisor.core.instances());
  }

  async portNews(service: string): Promise<string | null> {
    this.#find(`asking for the ports of ${service}`, service);
    return await this.#findings.portNews(service);
  }

  takeName(registration: Registration): Promise<number> {
    return claimInstanceName(this.#supervisor, registration, currentCall()?.caller.pid);
  }

  async awaitTurn(registration: Registration): Promise<void> {
    const id = this.#identifyWorker(registration);
    await this.#supervisor.awaitStartPermission(id, registration.pid, currentCall()?.signal);
  }

  register(registration: Registration): Promise<RegistrationAnswer> {
    this.#supervisor.onRegistered(this.#identifyWorker(registration), registration.pid, registration.species);
    const sampling = this.#supervisor.scaled.onRegistered(registration);
    return Promise.resolve({ heartbeatMs: this.agent.heartbeatMs, ...sampling && { sampling } });
  }

  startLeftMs(instance: string, pid: number): Promise<number> {
    const { service, number } = parseInstanceId(instance) ?? {};
    assertOwnSandbox("reading the start timeout of another service", service);
    if (service === undefined || number === undefined) return Promise.resolve(0);
    // After a stall, this call may come before the timer that postpones the deadlines.
    this.#supervisor.tick();
    return Promise.resolve(this.#supervisor.core.startLeftMs({ service, number }, pid, this.#supervisor.now()));
  }

  heartbeat({ instance, pid, load }: Heartbeat): Promise<void> {
    const { service, number } = parseInstanceId(instance) ?? {};
    assertOwnSandbox("a heartbeat for another service", service);
    if (service !== undefined && number !== undefined) {
      if (this.#supervisor.onHeartbeat({ service, number }, pid, load) === "known") return Promise.resolve();
    }
    throw new CellError("NOT_FOUND", `a heartbeat of ${instance}, pid ${pid}: this agent does not know it; register`);
  }

  offerHeartbeatPage(instance: string, fd: number): Promise<void> {
    const { service, number } = parseInstanceId(instance) ?? {};
    const id = service === undefined || number === undefined ? undefined : { service, number };
    const pid = currentCall()?.caller.pid;
    if (id === undefined || pid === undefined || this.#supervisor.processes.pidOf(id) !== pid) {
      throw new CellError("PERMISSION_DENIED", `reading the heartbeats of ${instance}: the caller is not its worker`);
    }
    this.#supervisor.pages.open(id, pid, fd);
    return Promise.resolve();
  }

  get #supervisor() {
    return this.local.supervisor;
  }

  get #deployed() {
    return this.local.supervisor.deployed;
  }

  /**
   * Validates a request and its package, and runs `work` under the service's lock, so deploys of one service are
   * serialized.
   */
  async #withCode<T>(request: ReleaseRequest, work: (code: Code) => Promise<T>): Promise<T> {
    const { service, mode } = request;
    this.local.assertOpen(`deploying ${service}`);
    assertUserServiceName(service);
    const code = await codeOf(request);
    return await this.local.withLock(service, async () => {
      const before = this.#deployed.get(service);
      if (before === undefined) this.#assertNew(service, mode);
      await this.local.roles.assertFits(request, before);
      return await work(code);
    });
  }

  /** Changes the desired state of an existing service. `store` persists the change or throws. */
  async #change(what: string, service: string, store: (stored: StoredService) => void): Promise<void> {
    this.local.assertOpen(what);
    await this.local.withLock(service, () => {
      store(this.#find(what, service));
      this.#supervisor.reload(service);
      return Promise.resolve();
    });
  }

  /** Returns the id of a registering worker, and adopts the worker if the supervisor does not know it yet. */
  #identifyWorker({ service, number, release, species, pid }: Registration): InstanceId {
    assertOwnSandbox("registering as another service", service);
    if (!SPECIES_PATTERN.test(species)) throw new CellError("INVALID_ARGUMENT", `registering ${service}: no species`);
    const id = { service, number };
    const known = this.#supervisor.processes.pidOf(id);
    if (known === undefined && holds(id, pid)) this.#supervisor.adopt({ id, release, species, pid });
    else if (known !== pid) {
      const found = known === undefined ? "there is none" : `it is pid ${known}`;
      throw new CellError("FAILED_PRECONDITION", `registering pid ${pid} as ${formatInstanceId(id)}: ${found}`);
    }
    return id;
  }

  /**
   * Returns the final progress for a client that follows the deploy of release `tried`, if that release is active and a
   * later release is now on trial. The later release's failure must not be reported to this client.
   */
  #endOfTrial(service: string, tried: number | undefined): ServiceProgress | undefined {
    const hasPassed = this.#deployed.get(service)?.releases.some(({ number, role }) =>
      number === tried && role === "active"
    );
    if (!hasPassed || !this.#deployed.hasCandidate(service)) return undefined;
    const { up = 0, wanted = 0 } = this.#supervisor.core.service(service) ?? {};
    return { progress: { phase: "settled", up, wanted }, isSettled: true, failure: undefined };
  }

  #progressOf(service: string): ServiceProgress {
    const { core, lostPorts } = this.#supervisor;
    const view = core.service(service);
    if (this.local.isEnding) return { ...GONE, failure: () => endingError(`following ${service}`) };
    if (view === undefined) return GONE;
    const { arrived } = view;
    // Do not report "settled" while `lostPorts` may still restart the new instances.
    const phase = view.phase === "settled" && lostPorts.isUndecided(service) ? "draining" : view.phase;
    // Report a rollback only after the failed release has drained, so that the caller then finds only the previous
    // release.
    const isSettled = phase === "settled";
    const failure = phase === "draining" ? undefined : this.#supervisor.failureOf(service, isSettled);
    return { progress: { phase, ...arrived }, isSettled, failure: failure && (() => failure) };
  }

  #find(what: string, service: string): StoredService {
    const stored = this.#deployed.get(service);
    if (stored === undefined) throw this.#unknown(`${what}: `, service);
    return stored;
  }

  #assertNew(service: string, mode: DeployRequest["mode"]): void {
    if (mode === "swap") throw this.#unknown(`swapping ${service}: `, service, ` Deploy it first: cell deploy FILE`);
    if (this.#deployed.size < SERVICES_MAX) return;
    throw new CellError("RESOURCE_EXHAUSTED", `deploying ${service}: ${SERVICES_MAX} services are deployed already`);
  }

  #unknown(attempted: string, service: string, advice = ""): CellError {
    return unknownServiceError(attempted, service, this.#deployed, advice);
  }
}

/** Whether process `pid` owns the lock of instance `id`, which proves that it is that instance's worker. */
function holds(id: InstanceId, pid: number): boolean {
  return nameOwners().flatMap(workerOf).some((worker) =>
    worker.pid === pid && worker.id.service === id.service && worker.id.number === id.number
  );
}
