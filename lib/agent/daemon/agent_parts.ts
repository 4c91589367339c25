import { existsSync } from "node:fs";
import { basename, join } from "node:path";
import { AuthorityService, Cluster, ClusterService } from "../../cluster/mod.ts";
import type { Variables } from "../../fleet/artifacts/mod.ts";
import { bundlesFolder, type Claim, home, keysDirectory, nameOwners, type NodeSettings } from "../../host/home/mod.ts";
import { LogArchiver } from "../../host/logs/mod.ts";
import { closedNetworks } from "../../host/sandbox/mod.ts";
import { KEPT_FOLDER_VARIABLE } from "../../image/container/mod.ts";
import { AGENT_SCHEMA } from "../../service/agent_api/mod.ts";
import { roleHandlers } from "../../service/role/mod.ts";
import { type AgentProcess, AgentService, RegistryInstallService, ServiceTrustService } from "../api/mod.ts";
import { SyncService } from "../copies/mod.ts";
import { FleetWiring, heldBackOf, peerSources } from "../orchestration/mod.ts";
import { crashEntry, HistoryRecorder, recordingRequests, undoneEntry } from "../history/mod.ts";
import { NodeImages } from "../images/mod.ts";
import { CallAdapter, HostAdapter, LendAdapter } from "../open_network/mod.ts";
import { ReleaseSandboxes } from "../process/mod.ts";
import { AccessService, GrantStore, ServiceNames } from "../rights/mod.ts";
import { RunsService, RunWatch } from "../runs/mod.ts";
import { LocalRoles, LocalServices } from "../services/mod.ts";
import { BridgeProcesses, ReachRpcHandler } from "../socket_bridge/mod.ts";
import { isLent, type StateStore } from "../../state/mod.ts";
import { Supervisor } from "../supervisor/mod.ts";
import { ExecService } from "../tasks/mod.ts";
import type { AgentOptions } from "./agent_options.ts";
import { isResumed } from "./binary_upgrade.ts";
import { UnsavedDataFindings, VerificationService } from "../health/mod.ts";
import { StageExpiry, StagesService, TermsStore } from "../stages/mod.ts";
import { DelegationAdapter } from "./delegation_adapter.ts";
import { DomainsAdapter } from "./domains_adapter.ts";
import { EventHubAdapter } from "./event_hub_adapter.ts";
import { GatewayFeedAdapter } from "./gateway_feed_adapter.ts";
import { holdDuringUpgrade } from "./hold_during_upgrade.ts";
import { lazyPart } from "./lazy_part.ts";
import { findInheritance, NodeWorkers } from "./node_workers.ts";
import { NotifyAdapter } from "./notify_adapter.ts";
import { PeerAgentAdapter } from "./peer_agent_adapter.ts";
import { RoleRenewal } from "./role_renewal.ts";
import { ClusterBackupAdapter, restoredDataAt } from "../../backup/cluster/mod.ts";
import { RestoredNode } from "./restored_node.ts";

/** The inputs from which the agent's parts are built. */
export interface AgentPartsOptions extends AgentOptions {
  readonly agent: AgentProcess;
  readonly claim: Claim;
  readonly settings: NodeSettings;
  readonly store: StateStore;
  /** Resolves when the built-in roles run this binary. */
  rolesRenewed(): Promise<void>;
}

/**
 * Builds the agent's parts; `phases.ts` runs them. Each part gets all that it needs in its constructor. It reaches a
 * part that is built after it through a function, which it must not call from its constructor.
 */
export class AgentParts {
  readonly images: NodeImages;
  readonly services: LocalServices;
  readonly cluster: Cluster;
  readonly kept: FleetWiring;
  readonly backup: ClusterBackupAdapter;
  readonly events: EventHubAdapter;
  readonly delegation: DelegationAdapter;
  readonly domains: DomainsAdapter;
  readonly gatewayFeed: GatewayFeedAdapter;
  readonly notify: NotifyAdapter;
  readonly lend: LendAdapter;
  readonly bridges: BridgeProcesses;
  readonly openHost: HostAdapter;
  readonly workers: NodeWorkers;
  readonly roleRenewal: RoleRenewal;
  readonly history: HistoryRecorder;
  readonly grants: GrantStore;
  readonly expiry: StageExpiry;
  readonly runs: RunWatch;
  readonly logArchiver: LogArchiver;
  /** The objects that handle the agent's RPC methods. */
  readonly handlers: readonly object[];
  readonly #restored: RestoredNode;

  constructor(private readonly options: AgentPartsOptions) {
    const { agent, claim, settings, store, log } = options;
    const inherited = findInheritance();
    const heldBack = heldBackOf(store.services(), inherited.workers.map(({ id }) => id.service));
    const images = this.images = this.#createImages();
    const local = this.services = this.#createServices(heldBack);
    this.runs = new RunWatch(local.supervisor);
    const node = new AgentService(local, agent);
    const cluster = this.cluster = this.#createCluster();
    const { fleet, leases } = this.kept = new FleetWiring({
      isUpgrading: isUpgradeLocked,
      local,
      node,
      images,
      cluster,
      settings,
      heldBack,
      log,
      places: () => this.backup.places,
      restoreWait: (service, sha256) => this.#restored.startWait(service, sha256),
      restoredDataAt,
    });
    const grants = this.grants = new GrantStore(fleet, log);
    this.#restored = new RestoredNode({ local, kept: this.kept, grants, log });
    const unsaved = new UnsavedDataFindings(local.supervisor);
    this.backup = new ClusterBackupAdapter({
      store,
      cluster,
      fleet,
      artifacts: this.kept.artifacts.manager,
      restored: this.#restored,
      grants: () => grants.versions(),
      readersOf: (service) => this.kept.artifacts.readersOf(service),
      hasData: (service) => this.kept.hasData(service),
      hasCopy: (service) => leases.node?.copies.get(service)?.disk.state !== undefined,
      progress: async () => [
        ...(await leases.load()).backupProgress(),
        ...(await unsaved.foldersOutsideVolumes()).filter(({ hostPath }) => !this.backup.places.excludes(hostPath!)),
      ],
      downloadImage: (image, platforms) => images.download(image, platforms),
      command: options.backupCommand ?? [],
      log,
    });
    this.events = new EventHubAdapter(local, heldBack, cluster, fleet, settings.id, log, !this.#restored.isDrill);
    const delegation = this.delegation = new DelegationAdapter({ local, cluster, fleet, settings, log });
    this.domains = new DomainsAdapter({ local, cluster, fleet, delegation, settings, log });
    this.gatewayFeed = new GatewayFeedAdapter({ local, cluster, kept: this.kept, domains: this.domains, delegation });
    this.notify = new NotifyAdapter(cluster, fleet, log);
    this.lend = new LendAdapter({
      local,
      node,
      handlers: () => this.handlers,
      invite: (key) => this.openHost.invite(key),
      log,
    });
    this.bridges = new BridgeProcesses(options.bridgeCommand, log);
    const { deployed } = local.supervisor;
    this.openHost = new HostAdapter({ deployed, command: options.hostCommand, log });
    this.logArchiver = new LogArchiver({
      isDeployed: (service) => deployed.get(service) !== undefined,
      isLent: (service) => isLent(deployed.get(service) ?? { releases: [] }),
      log,
    });
    this.workers = new NodeWorkers(local.supervisor, leases, inherited, claim);
    this.roleRenewal = new RoleRenewal(local, node, this.kept, settings.gateway, options);
    this.history = new HistoryRecorder({
      cluster,
      fleet,
      version: options.version,
      isResumed: isResumed(claim),
      hasWorkers: inherited.workers.length > 0,
      findings: () => node.findings(),
      log,
    });
    this.expiry = new StageExpiry(new TermsStore(fleet), fleet, options.expireCommand, log);
    const handlers = holdDuringUpgrade(roleHandlers(AGENT_SCHEMA, this.#createHandlers(node)), {
      isUpgrading: async () => this.kept.adopter.isUpgrading || await isUpgradeLocked(),
      isKept: (service) => fleet.isKept(service),
    });
    this.handlers = [recordingRequests(handlers, (change) => this.history.recordChange(change))];
  }

  #createImages(): NodeImages {
    return new NodeImages({
      command: this.options.imageCommand,
      peers: () => peerSources(this.cluster),
      closedNetworks: () => closedNetworks(this.cluster.overview.hosts()),
      secretOf: (service, name) => this.kept.secretOf(service, name),
      limiter: () => this.services.supervisor.sandboxes?.limiter,
      makeRoom: (isShort) => this.services.makeRoom(undefined, isShort),
      log: this.options.log,
    });
  }

  #createServices(heldBack: ReadonlySet<string>): LocalServices {
    const { store, settings, workerCommand, confineCommand, log } = this.options;
    const roles = new LocalRoles(this.options);
    const supervisor: Supervisor = new Supervisor({
      store,
      images: this.images,
      inProcessRoles: roles.inProcess,
      isOff: (service) => roles.isOff(service) || heldBack.has(service.name),
      environmentOf: (service, release): Variables => {
        const variables = this.kept.environmentOf(service, release);
        const folder = supervisor.roots.folderOf(service, release);
        return folder === undefined ? variables : { ...variables, [KEPT_FOLDER_VARIABLE]: basename(folder) };
      },
      variablesOf: (service, { env, marks: { sealed } }) => ({
        ...env,
        ...sealed !== undefined && this.kept.artifacts.manager.settings.openApart(service, sealed).env,
      }),
      leases: () => this.kept.leases,
      keptPackages: (service) => this.kept.fleet.releaseArtifacts() && this.kept.packagesOf(service),
      isUpElsewhere: (service) =>
        (this.cluster.network?.remoteNodes.instances(service) ?? [])
          .some(({ health, isSilent }) => !isSilent && health !== "down"),
      clusterScope: () => this.kept.scope,
      waitingEventsOf: (service) => this.events.waitingFor(service),
      onReloaded: (service) => {
        this.kept.sites.reload(service);
        this.openHost.onChanged(service);
      },
      onEvent: (service) => this.kept.fleet.requestReconcile(service),
      onExit: ({ service }, pid) => this.runs.onExit(service, pid),
      onCrash: (id, release, reason) => this.history.recordFault(crashEntry(id, release, reason, this.kept.leases)),
      onAborted: (service, release, failure) => this.history.recordFault(undoneEntry(service, release, failure)),
      onApplied: () => this.events.scheduleRefresh(),
      workerCommand,
      sandboxes: confineCommand && new ReleaseSandboxes(confineCommand, log, () => this.cluster.overview.hosts()),
      heartbeatMs: settings.heartbeatMs,
      log,
    });
    return new LocalServices(store, supervisor, roles, {
      sealed: () => this.kept.sealed,
      clusterSites: () => this.kept.sites,
      sparedPackages: () => this.kept.fleet.releaseArtifacts()?.map((release) => release.package),
      replacedPackages: (service) => this.kept.packagesOf(service).slice(1),
      pruneImages: (kept, isUrgent) => {
        supervisor.attempt("removing old files of images", () => supervisor.roots.pruneAll());
        const ready = [...store.services().flatMap(({ releases }) => releases), ...this.kept.images.wanted()];
        return this.images.prune(kept, ready.map((release) => release.package), isUrgent);
      },
      announce: () => this.events.announce(),
      log,
    });
  }

  #createCluster(): Cluster {
    const { claim, settings, version, log } = this.options;
    const node = new PeerAgentAdapter(this.services, {
      handlers: () => this.handlers,
      onRecord: (bytes) => this.kept.fleet.onRecord(bytes),
      log,
    });
    const tell = (isOnline: boolean): void => claim.setOnline(isOnline);
    const cluster = new Cluster({ keys: keysDirectory(), settings, version, node, tell, log });
    node.answerOn(cluster);
    return cluster;
  }

  #createHandlers(node: AgentService): object[] {
    const { services: local, cluster, events, kept: { fleet, leases }, options: { settings, log } } = this;
    const { supervisor } = local;
    let bundles: Promise<object> | undefined;
    let upgrades: Promise<object> | undefined;
    const openCalls = new CallAdapter(supervisor.deployed, log);
    return [
      node,
      new RegistryInstallService({ local, cluster, isKept: (service) => fleet.isKept(service) }),
      ...this.kept.handlers,
      new StagesService(
        new TermsStore(fleet),
        this.kept.artifacts,
        this.kept.secrets,
        (service) => local.store.service(service)?.releases.at(-1)?.package,
        (service) => fleet.current(service) !== undefined,
      ),
      this.domains,
      this.delegation,
      new VerificationService(this.services, this.kept.sites, this.domains),
      this.gatewayFeed,
      lazyPart("ClusterBackupApi", () => Promise.resolve(this.backup)),
      this.notify.methods,
      lazyPart("LendApi", () => this.lend.lender()),
      lazyPart("BundleApi", () => bundles ??= this.#loadBundles()),
      lazyPart("DataTransferApi", async () => (await leases.load()).transfers),
      lazyPart("KeysApi", async () => (await leases.load()).keys),
      lazyPart("DataApi", () => leases.load()),
      lazyPart("UpgradeApi", () => upgrades ??= this.#loadUpgrades(node)),
      events,
      events.methods,
      events.storedMethods,
      new ClusterService(cluster, local),
      new ServiceTrustService(supervisor, cluster, settings.id),
      new SyncService(supervisor, (service, fence) => supervisor.syncs.track(service, leases.confirm(service, fence))),
      new ExecService(supervisor.tasks, supervisor.deployed, log, (service) => {
        const plan = fleet.view?.plan(service);
        return plan?.trial && plan.releases[1]?.package;
      }),
      this.runs,
      new RunsService({
        supervisor,
        nodeId: settings.id,
        kept: (service) => this.kept.statusOf(service),
        record: (change) => this.history.recordChange(change),
      }),
      new AuthorityService(cluster),
      this.history,
      this.#createAccess(),
      new ReachRpcHandler(this.bridges, openCalls),
      openCalls,
      this.openHost,
    ];
  }

  #createAccess(): AccessService {
    const { services: { store }, cluster, kept, grants } = this;
    const { fleet, artifacts } = kept;
    const names = new ServiceNames({
      fleet,
      localServices: () => store.services().map(({ name }) => name),
      localPackage: (service) => store.service(service)?.releases.at(-1)?.package,
      waitingApp: (service) => artifacts.waitingApp(service),
      hasAdminSecrets: (service) => (artifacts.waitingAuthors(service) ?? "limited") !== "limited",
      hasTraces: (service) =>
        kept.hasData(service) || artifacts.manager.settings.hasWaiting(service) ||
        nameOwners().some((owner) => owner.service === service) ||
        (cluster.network?.remoteNodes.instances(service).length ?? 0) > 0,
    });
    return new AccessService({
      grants,
      names,
      fleet,
      handlers: () => this.handlers,
      record: (entry) => this.history.recordAccess(entry),
    });
  }

  async #loadBundles(): Promise<object> {
    const { BundleService } = await import("../../bundle/mod.ts");
    const { fleet, artifacts } = this.kept;
    return new BundleService(async (what) => ({
      cluster: this.cluster.networkFor(what).bundles,
      folder: bundlesFolder(),
      fleet,
      view: (await fleet.opened(what)).view,
      artifacts: artifacts.manager,
      sealKey: artifacts.key,
      events: await this.events.bundled(),
    }));
  }

  async #loadUpgrades(node: AgentService): Promise<object> {
    const { UpgradeService } = await import("../upgrade/mod.ts");
    const { command: [binary = process.execPath], rolesRenewed } = this.options;
    return new UpgradeService(binary, {
      supervisor: this.services.supervisor,
      follow: (service) => node.follow(service),
      holdsLease: (service) => this.kept.leases.holds(service),
      rememberedNodes: () => this.cluster.network?.authorities.remembered() ?? [],
      rolesRenewed,
    });
  }
}

async function isUpgradeLocked(): Promise<boolean> {
  return existsSync(join(home(), "upgrade/lock")) && (await import("../upgrade/mod.ts")).isUpgrading();
}
