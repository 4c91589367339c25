import { METHOD_LISTS, type NodeStatus } from "../../service/agent_api/mod.ts";
import { answerWithin, CellError, counted, holdsWithin, SECOND, toCellError } from "../../base/mod.ts";
import { AuthorityService, Cluster, ClusterService } from "../../cluster/mod.ts";
import { home, initHome, type InitResult, keysDirectory, restrictSecretFiles, stateFile } from "../../host/home/mod.ts";
import { BridgeProcesses, ReachRpcHandler } from "../socket_bridge/mod.ts";
import type { Role, RoleHost } from "../../service/role/mod.ts";
import { findWorkers, Supervisor } from "../supervisor/mod.ts";
import { SyncService } from "../data_adapter/mod.ts";
import { DomainsAdapter } from "./domains_adapter.ts";
import { EventHubAdapter } from "./event_hub_adapter.ts";
import { FleetWiring, heldBackOf } from "../fleet_adapter/mod.ts";
import { lazyPart } from "./lazy_part.ts";
import { NotifyAdapter } from "./notify_adapter.ts";
import { PeerAgentAdapter } from "./peer_agent_adapter.ts";
import { assertRestoreFinished, recoverRestore } from "../backup/mod.ts";
import { AgentService, RegistryInstallService, ServiceTrustService } from "../api/mod.ts";
import { autodeployGateway } from "./gateway_autodeploy.ts";
import { LocalRoles, LocalServices } from "../services/mod.ts";
import type { AgentOptions } from "./agent_options.ts";
import {
  evictStaleAgents,
  extraDrainMs,
  reapInheritedChildren,
  ReleaseSandboxes,
  sweepSandboxes,
} from "../process/mod.ts";
import { ExecService } from "../tasks/mod.ts";
import { StateStore } from "../state/mod.ts";
import { assertAtHome, checkBinary, executeAgain, isResumed } from "./binary_upgrade.ts";

/**
 * The time limit of a shutdown, since container runtimes and service managers do not wait forever. It covers the
 * default drain of 12 s.
 */
const SHUTDOWN_MS_MAX = 15 * SECOND;
/** The delay before `exec`, so that the reply to the upgrade request is sent first. */
const EXECUTE_DELAY_MS = 50;
/** How long an agent that is about to restart waits for the renewal of its leases. Relayed calls wait meanwhile. */
const LAST_RENEWAL_MS_MAX = 1 * SECOND;
/** How long a new agent waits to renew inherited leases. After this time, their workers are drained anyway. */
const FIRST_RENEWAL_MS_MAX = 10 * SECOND;
/** How long a new agent waits for a service whose lease has lapsed. Callers give up after the same time. */
const LAPSED_RESTART_MS_MAX = 30 * SECOND;

/** The node's agent: keeps what was deployed running. */
export class Agent implements Role {
  readonly forSandboxes = new Set(METHOD_LISTS.sandboxed);
  readonly startedAt = new Date();
  readonly #startedAtMs = performance.now();
  #leaving: readonly Promise<void>[] = [];
  #host: RoleHost | undefined;
  #home: InitResult | undefined;
  #services: LocalServices | undefined;
  #service: AgentService | undefined;
  #cluster: Cluster | undefined;
  #kept: FleetWiring | undefined;
  #events: EventHubAdapter | undefined;
  #domains: DomainsAdapter | undefined;
  #notify: NotifyAdapter | undefined;
  #upgrades: Promise<object> | undefined;
  #rolesRenewed: Promise<void> | undefined;
  readonly #bridges: BridgeProcesses;
  #isServing = false;
  readonly #stopped = Promise.withResolvers<void>();

  constructor(private readonly options: AgentOptions) {
    this.#bridges = new BridgeProcesses(options.bridgeCommand, options.log);
  }

  get needs(): readonly string[] {
    return [stateFile()];
  }

  get heartbeatMs(): number {
    return this.#home!.heartbeatMs;
  }

  /** The services of this node. Available once the agent has started. */
  get services(): LocalServices {
    return this.#services!;
  }

  async start(host: RoleHost): Promise<readonly object[]> {
    this.#host = host;
    const { workerCommand, confineCommand, log } = this.options;
    await evictStaleAgents(home());
    const settled = recoverRestore();
    if (settled !== undefined) log(`a restore of this home had been interrupted: it is ${settled.outcome}`);
    assertRestoreFinished();
    this.#home = initHome();
    const store = StateStore.open(stateFile(), { log });
    for (const path of restrictSecretFiles()) {
      log(`warn: other users could read ${path}, now closed: renew its secrets if one may have`);
    }
    const { heartbeatMs } = this;
    const roles = new LocalRoles(this.options);
    const sandboxes = sweepSandboxes();
    const { workers, leaving } = findWorkers(home());
    const heldBack = heldBackOf(store.services(), workers.map(({ id }) => id.service));
    const supervisor = new Supervisor({
      store,
      inProcessRoles: roles.inProcess,
      isOff: (service) => roles.isOff(service) || heldBack.has(service.name),
      environmentOf: (service, release) => this.#kept!.environmentOf(service, release),
      leases: () => this.#kept!.leases,
      onEvent: (service) => this.#kept?.fleet.requestReconcile(service),
      onApplied: () => this.#events?.scheduleRefresh(),
      workerCommand,
      sandboxes: confineCommand && new ReleaseSandboxes(confineCommand, log),
      heartbeatMs,
      log,
    });
    this.#services = new LocalServices(store, supervisor, roles, log);
    const parts = this.#parts(heldBack);
    // Await this before adopting the workers: a supervisor tick between the adoption and `serving` would drain them.
    await this.#kept!.leases.prepare();
    for (const worker of workers) supervisor.adopt(worker, sandboxes);
    this.#leaving = leaving;
    if (isResumed(host.claim)) void reapInheritedChildren(supervisor.processes.launcherPids());
    return parts;
  }

  /** Creates the objects that handle the agent's RPC methods. */
  #parts(heldBack: Set<string>): readonly object[] {
    const { log, version } = this.options;
    this.#service = new AgentService(this.services, this);
    const parts: object[] = [this.#service];
    const node = new PeerAgentAdapter(this.services, parts, log);
    this.#cluster = new Cluster({
      keys: keysDirectory(),
      settings: this.#home!,
      version,
      node,
      tell: (isOnline) => this.#host!.claim.setOnline(isOnline),
      log,
    });
    const dependencies = { local: this.services, node: this.#service, cluster: this.#cluster, settings: this.#home! };
    this.#kept = new FleetWiring({ ...dependencies, heldBack, log });
    node.fleet = this.#kept.fleet;
    node.answerOn(this.#cluster);
    parts.push(new RegistryInstallService({ ...dependencies, isKept: (service) => this.#kept!.fleet.isKept(service) }));
    const events = this.#events = new EventHubAdapter(
      this.services,
      this.#cluster,
      this.#kept.fleet,
      this.#home!.id,
      log,
    );
    this.services.announce = () => events.announce();
    this.#domains = new DomainsAdapter({ ...dependencies, fleet: this.#kept.fleet, log });
    this.#notify = new NotifyAdapter(this.#cluster, this.#kept.fleet, log);
    parts.push(
      ...this.#kept.parts,
      this.#domains,
      this.#notify.methods,
      lazyPart("DataTransferApi", async () => (await this.#kept!.leases.load()).transfers),
      lazyPart("DataApi", () => this.#kept!.leases.load()),
      lazyPart("UpgradeApi", () => this.#upgrades ??= this.#loadUpgrades()),
      events,
      events.methods,
      events.storedMethods,
      new ClusterService(this.#cluster),
      new ServiceTrustService(this.services.supervisor, this.#cluster, this.#home!.id),
      new SyncService(this.services.supervisor, (service, fence) => this.#kept!.leases.sync(service, fence)),
      new ExecService(this.services.supervisor.tasks, this.services.supervisor.deployed, log),
      new AuthorityService(this.#cluster),
      new ReachRpcHandler(this.#bridges),
    );
    return parts;
  }

  async #loadUpgrades(): Promise<object> {
    const { UpgradeService } = await import("../upgrade/mod.ts");
    return new UpgradeService(this.options.command[0]!, {
      supervisor: this.services.supervisor,
      follow: (service) => this.#service!.follow(service),
      holdsLease: (service) => this.#kept!.leases.holds(service),
      rememberedNodes: () => this.#cluster!.network?.authorities.remembered() ?? [],
      rolesRenewed: async () => await this.#rolesRenewed,
    });
  }

  /** Called once workers can register. Starts the missing instances. */
  serving(): void {
    this.#isServing = true;
    const { supervisor, roles } = this.services;
    this.#kept!.leases.begin();
    supervisor.begin();
    this.#events!.begin();
    this.services.prune();
    const { size } = supervisor.deployed;
    this.options.log(
      `nucleus is up: node ${this.#home!.id}, pid ${process.pid}, version ${this.options.version}, ` +
        `${counted(size, "service")}, home ${home()}`,
    );
    const begun = this.#cluster!.begin();
    void begun.then(() => this.#kept!.begin());
    this.#notify!.begin();
    // Upgrade the built-in roles only after the network has started. A gateway's port is closed while it is replaced,
    // and a busy agent would prolong that outage.
    this.#rolesRenewed = begun.then(async () => {
      // A lease survives a restart of the agent or of the store's member, but not both, so renew the leases in between.
      await this.#kept!.leases.manager.renewAll(FIRST_RENEWAL_MS_MAX);
      await this.#untilLeasedServicesRun();
      if (this.services.isEnding) return;
      await roles.renew(supervisor, (request) => this.#service!.deploy(request), this.options.log);
      await autodeployGateway(this.#home!.gateway, supervisor, this.#service!, this.options);
    });
  }

  /**
   * Before an upgrade replaces the roles, waits until the services whose lease has lapsed run again. Replacing the gateway
   * would fail the requests that wait for them.
   */
  async #untilLeasedServicesRun(): Promise<void> {
    const { supervisor, roles, store } = this.services;
    const { leases, fleet } = this.#kept!;
    // Read the stored state, because the supervisor omits the services that `heldBackOf` names.
    const leased = store.services().filter(({ releases }) => releases.at(-1)?.marks.isLeased);
    if (leased.length === 0 || !roles.areOutdated(supervisor)) return;
    const isSettled = ({ name }: { name: string }): boolean =>
      leases.isUnwanted(name) || (leases.holds(name) && supervisor.core.isUp(name));
    await fleet.informed();
    await holdsWithin(LAPSED_RESTART_MS_MAX, () => this.services.isEnding || leased.every(isSettled));
  }

  async stop(lost?: CellError): Promise<void> {
    const { store, supervisor } = this.services;
    this.services.close();
    // If the agent never began to serve, leave the workers running.
    if (!this.#isServing) return store.close();
    if (lost?.code === "ALREADY_EXISTS") return await this.#giveWay(lost);
    this.options.log(`${lost === undefined ? "" : `error: ${lost.message}. `}nucleus is going down: services drain`);
    const packages = supervisor.deployed.all().flatMap(({ releases }) => releases.map((release) => release.package));
    const limitMs = SHUTDOWN_MS_MAX + extraDrainMs(packages);
    try {
      await Promise.all([
        this.#kept!.end(),
        this.#kept!.leases.end((service) => supervisor.endEarly(service), () => supervisor.end(limitMs), limitMs),
        answerWithin(Promise.all(this.#leaving), limitMs),
      ]);
      if (this.#leaving.length > 0) sweepSandboxes();
      await this.#kept!.fleet.handOver();
      // Stop the bridges to other nodes after the workers, whose last calls may use them.
      await this.#bridges.end();
      await this.#events!.end();
      await this.#cluster!.end();
      store.close();
    } finally {
      this.#stopped.resolve();
    }
    this.options.log("nucleus is down");
  }

  /** Exits because another agent has taken over. That agent adopts the workers, as after a crash. */
  async #giveWay({ message }: CellError): Promise<void> {
    this.options.log(`error: ${message}. This agent ends and leaves the services to that one`);
    this.#kept!.leases.close();
    await this.#events!.end();
    await Promise.all([
      this.#kept!.end(),
      this.#cluster!.pause(),
      this.services.supervisor.processes.inProcessRoles.pause(),
    ]);
    this.services.store.close();
  }

  /** Ends the agent and all workers; resolves when the workers have ended. */
  async shutdown(): Promise<void> {
    this.#host!.end();
    await this.#stopped.promise;
  }

  /** Checks the binary and re-executes it. Resolves before the `exec`, so that the caller gets a reply. */
  async upgrade(): Promise<void> {
    const what = "executing the binary anew";
    this.services.assertOpen(what);
    assertAtHome(what, this.#host!.claim);
    // Validate the home's settings now. The new binary could not report an error to the caller.
    initHome();
    const version = await checkBinary(this.options);
    this.services.assertOpen(what);
    this.options.log(`executing ${this.options.command[0]} anew: version ${version} after ${this.options.version}`);
    setTimeout(async () => {
      await this.#cluster!.network?.drainRelays();
      await this.services.changesDone();
      await this.#kept!.leases.manager.renewAll(LAST_RENEWAL_MS_MAX);
      // A deploy may have begun during the renewal.
      await this.services.changesDone();
      try {
        this.services.assertOpen(what);
        await this.services.supervisor.processes.inProcessRoles.pause();
        await this.#cluster!.pause();
        await this.#events!.flushed();
        this.#kept!.leases.manager.persistPermits();
        executeAgain(this.options, this.#host!.claim);
      } catch (error) {
        this.options.log(`error: ${toCellError(error).message}; the running agent continues`);
        this.#cluster!.network?.resumeRelays();
        await this.#cluster!.resume();
        this.services.supervisor.processes.inProcessRoles.resume();
      }
    }, EXECUTE_DELAY_MS);
  }

  async warnings(): Promise<string[]> {
    return [
      ...this.#domains!.problems().map((line) => `gateway: ${line}`),
      ...this.#kept!.leases.node?.problems() ?? [],
      ...await this.#events!.problems(),
    ];
  }

  status(): NodeStatus {
    return {
      node: this.#cluster!.name,
      pid: process.pid,
      version: this.options.version,
      home: home(),
      startedAt: this.startedAt,
      uptimeMs: performance.now() - this.#startedAtMs,
      heartbeatMs: this.heartbeatMs,
      network: this.#cluster!.condition,
      services: this.services.statuses(),
    };
  }
}
