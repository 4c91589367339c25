import { isBackupDeputy } from "../../backup/cluster/mod.ts";
import { CellError, succeeds } from "../../base/mod.ts";
import { type Variables, WITHHELD_KEY_MARK } from "../../fleet/artifacts/mod.ts";
import { type Cluster, hasHadNetwork } from "../../cluster/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";
import {
  DesiredStateEditor,
  type Fleet,
  FleetDriver,
  FleetService,
  isPinned,
  obeys,
  pinnedServicesIn,
  SecretMerger,
} from "../../fleet/mod.ts";
import { keysDirectory, type NodeSettings, recordsFile } from "../../host/home/mod.ts";
import { DataLeases, type DataOptions } from "../copies/mod.ts";
import { neededReleases, type ReleaseCode, type StoredService } from "../../state/mod.ts";
import { FleetArtifacts } from "./orders/fleet_artifacts.ts";
import { AppsService } from "./applications/apps_service.ts";
import { RemovedDataService } from "./applications/removed_data_service.ts";
import { DeployChecks } from "./orders/deploy_checks.ts";
import { workerVariables } from "./orders/worker_variables.ts";
import { LocalCommandRedirect } from "./orders/local_command_redirect.ts";
import { OrderExecutor } from "./orders/order_executor.ts";
import { hasPublicGateway, type LocalServices, serviceStatus } from "../services/mod.ts";
import { packagedAppOf, TermsStore } from "../stages/mod.ts";
import { type AgentService, ScalingService } from "../api/mod.ts";
import { ClusterScope } from "../autoscaler/mod.ts";
import { PreviewService } from "./orders/preview_service.ts";
import { SecretsService } from "./secrets/secrets_service.ts";
import { LocalSealedSettings } from "./secrets/local_sealed_settings.ts";
import { RollbackService } from "./orders/rollback_service.ts";
import { SitesService } from "./applications/sites_service.ts";
import { TakeoverSettings } from "./secrets/takeover_settings.ts";
import { SpeciesMonitor } from "./species/species_monitor.ts";
import { SpeciesService } from "./species/species_service.ts";
import { StandInSockets } from "./species/stand_in_sockets.ts";
import { readBlob } from "../../image/store/mod.ts";
import { roleOf } from "../../package/mod.ts";
import type { NodeImages } from "../images/mod.ts";
import { askForProof, ImageProofs } from "./images/image_proofs.ts";
import { ImagesService } from "./images/images_service.ts";
import { KeptImages } from "./images/kept_images.ts";
import { FailoverWait } from "./orders/failover_wait.ts";
import { GeneratedSecretsService } from "./secrets/generated_secrets_service.ts";
import { DatabasesService } from "./secrets/databases_service.ts";
import { BackedUpSecrets } from "./secrets/backed_up_secrets.ts";
import { provenVariables } from "./proven_release.ts";
import { hideSecrets } from "../../host/logs/mod.ts";
import { SECRET_NAMES_VARIABLE, type ServiceStatus } from "../../service/agent_api/mod.ts";
import { Adopter } from "./adoption/adopter.ts";
import { hasKeptActive } from "./orders/takeover.ts";

/** The parts of the agent that the fleet is put together from. */
export interface FleetWiringOptions extends Pick<DataOptions, "places" | "restoreWait" | "restoredDataAt"> {
  readonly local: LocalServices;
  readonly node: AgentService;
  readonly images: NodeImages;
  readonly cluster: Cluster;
  readonly settings: NodeSettings;
  /** See `heldBackOf`. */
  readonly heldBack: Set<string>;
  /** Whether `cell upgrade` may still roll this node back. */
  isUpgrading(): Promise<boolean>;
  log(line: string): void;
}

/**
 * Returns the cluster's services without a running worker. A starting agent holds them back until it has the current
 * records. A single machine starts its pinned services at once, because no other node can have changed them.
 */
export function heldBackOf(services: readonly StoredService[], running: readonly string[]): Set<string> {
  const kept = services.filter(({ releases }) => releases.some(({ marks }) => marks.kept !== undefined));
  const held = new Set(kept.map(({ name }) => name)).difference(new Set(running));
  return held.size === 0 || hasHadNetwork(keysDirectory()) ? held : held.difference(pinnedServicesIn(recordsFile()));
}

/**
 * Connects `Fleet`, which places services on the cluster's nodes, to this agent's supervisor, network, artifacts and
 * leases.
 */
export class FleetWiring {
  readonly fleet: Fleet;
  readonly editor: DesiredStateEditor;
  readonly leases: DataLeases;
  readonly failover: FailoverWait;
  readonly artifacts: FleetArtifacts;
  readonly sealed: LocalSealedSettings;
  readonly secrets: SecretsService;
  readonly sites: SitesService;
  readonly images: KeptImages;
  readonly scope: ClusterScope;
  readonly adopter: Adopter;
  /** The objects that handle the agent's fleet methods. */
  readonly handlers: readonly object[];
  readonly #driver: FleetDriver;
  readonly #executor: OrderExecutor;
  readonly #standIns: StandInSockets;
  readonly #monitor: SpeciesMonitor;
  readonly #species: SpeciesService;
  #service!: FleetService;

  constructor(private readonly options: FleetWiringOptions) {
    const { local, cluster, settings, heldBack, log } = options;
    const { scaled, deployed } = local.supervisor;
    // The fleet drives these three. They call back into it only when it runs.
    const artifacts = this.artifacts = this.#createArtifacts();
    const host = this.#executor = this.#createExecutor();
    const leases = this.leases = new DataLeases({
      local,
      cluster,
      fleet: (): Fleet => this.fleet,
      places: options.places,
      hasData: (service) => host.hasData(service),
      moveHere: (service) => this.editor.takeOver(service),
      restoreWait: options.restoreWait,
      restoredDataAt: options.restoredDataAt,
      awaitsImage: (service) => this.images.delaysMove(service),
      generatedSecrets: (service) => new BackedUpSecrets(service, local, this, log),
      openSettings: (service, sealed) => artifacts.manager.settings.open(service, sealed),
      log,
    });
    const sealKey = (): Uint8Array => artifacts.key.publicKey;
    const isPublic = (): boolean => hasPublicGateway(local, settings);
    const path = recordsFile();
    const states = { isPublic, isUpgrading: (): boolean => this.adopter.isUpgrading };
    const fleet = new FleetDriver({ path, cluster, settings, host, artifacts, leases, sealKey, ...states, log });
    this.fleet = this.#driver = fleet;

    this.#standIns = new StandInSockets(local, (name, species) => this.#species.wakeHere(name, species), log);
    this.#monitor = new SpeciesMonitor(local, cluster, fleet, this.#standIns, log);
    this.#species = new SpeciesService(local, cluster, fleet, this.#monitor, heldBack);
    this.images = new KeptImages(fleet, artifacts, options.images);
    const proofs = new ImageProofs({
      images: options.images,
      askPeers: (key, digest) => askForProof(cluster, key, digest),
      releasedDigests: (service) => this.images.digestsOf(service),
    });
    this.sites = new SitesService(local, fleet, cluster, log);
    this.sealed = new LocalSealedSettings({ fleet, artifacts });
    const takeover = new TakeoverSettings(local, cluster, { fleet, artifacts });
    this.scope = new ClusterScope(fleet, deployed, () => cluster.network?.coordinates?.report().nodes ?? [], log);
    this.failover = new FailoverWait({
      fleet,
      isHere: (name) => deployed.get(name)?.stopped === false,
      isElsewhere: (name) => cluster.network?.remoteNodes.hasInstance(name) === true,
      wake: async (node, name) => await cluster.network?.remoteNodes.agentOf(node).wake(name),
    });
    const deploys = new DeployChecks(local, cluster, fleet, artifacts, host.files, proofs);
    const assertMayStart = (service: string, sha256: string | undefined): void =>
      new TermsStore(fleet).assertMayStart(service, () => packagedAppOf(service, sha256));
    const editor = this.editor = new DesiredStateEditor({ fleet, deploys, artifacts, leases, assertMayStart });
    this.adopter = new Adopter({ local, cluster, fleet, editor, artifacts, takeover, heldBack, log });
    const merger = new SecretMerger(fleet, this.editor, log);
    this.secrets = new SecretsService(local, this);
    this.handlers = this.#createHandlers(deploys, merger, proofs);

    for (const part of [scaled, merger, leases, this.#monitor, this.images, this.adopter]) {
      fleet.subscribe({ onDesiredState: (service) => part.review(service) });
    }
    cluster.answer({
      holdLoad: (caller, service, sha256, sealed) =>
        artifacts.manager.hold({ service, package: sha256, settings: sealed || undefined }, caller.node),
      keptPackage: (caller, sha256) => artifacts.servePackage(caller.node, sha256),
      keptChanges: (caller, sha256, base) => artifacts.servePackage(caller.node, sha256, base),
      errorPage: (_caller, service) => local.sites.errorPage(service),
      imageBlob: (_caller, digest, offset) => readBlob(digest, offset),
      hasImageProof: (_caller, key, digest) => proofs.has(key, digest),
      sealedFile: (caller, id) => artifacts.manager.serveFile(id, caller.node),
    });
  }

  #createExecutor(): OrderExecutor {
    const { local, heldBack, log } = this.options;
    return new OrderExecutor({
      local,
      artifacts: this.artifacts,
      heldBack,
      openSettings: (name, sealed) => (sealed === undefined ? {} : this.artifacts.manager.settings.open(name, sealed)),
      flush: () => this.fleet.flushed(),
      outdatedSecrets: async (name, release) =>
        (await this.editor.missedSecrets(name, release)).map(({ name }) => name),
      onReloaded: (name) => {
        this.#standIns.review(name);
        this.#monitor.review(name);
      },
      onNewerHere: (name) => this.adopter.preferOwn(name),
      limit: (name, replicas) => this.editor.limit(name, replicas),
      onFiles: (name) => this.fleet.requestReconcile(name),
      log,
    });
  }

  /** See `FleetApi.kept`. */
  statusOf(service: string): ReturnType<FleetService["kept"]> {
    return this.#service.kept(service);
  }

  #createHandlers(deploys: DeployChecks, merger: SecretMerger, proofs: ImageProofs): object[] {
    const { fleet, editor, failover, options: { local, node, cluster, heldBack } } = this;
    const { deployed } = local.supervisor;
    const isHere = (name: string): boolean => deployed.get(name) !== undefined;
    const service = this.#service = new FleetService({
      merger,
      fleet: this.#driver,
      editor,
      deploys,
      members: () => cluster.overview.members(),
      canPin: (name) => {
        const stored = deployed.get(name);
        return (stored === undefined || hasKeptActive(stored)) && this.adopter.canPin();
      },
      gapMs: (name) => local.supervisor.core.service(name)?.downtimeMs,
      nearReasons: (name) => this.scope.nearReasons(name),
      failureText: (name, reason) => this.#executor.failures.find(name, reason),
    });
    const lacksLease = (name: string): boolean =>
      local.supervisor.lacksLease(name, deployed.get(name)?.releases.at(-1));
    const isHeldBack = (name: string): boolean => heldBack.has(name);
    return [
      new ScalingService(local, { ownName: () => cluster.name, fleet, editor, deploys }),
      new LocalCommandRedirect({
        node,
        others: cluster,
        fleet,
        editor,
        service,
        failover,
        isHeldBack,
        isHere,
        lacksLease,
        onOwnService: () => this.adopter.review(),
      }),
      service,
      this.sites,
      new RollbackService(local, fleet, editor),
      this.#species,
      new AppsService(local, cluster, this),
      new RemovedDataService(local, this),
      this.secrets,
      new GeneratedSecretsService(local, this, this.secrets),
      new DatabasesService(local, this),
      new ImagesService(this.options.images, this.images, fleet, proofs),
      new PreviewService(local, node, this),
    ];
  }

  #createArtifacts(): FleetArtifacts {
    const { local, cluster, log } = this.options;
    return new FleetArtifacts({
      self: () => this.fleet.view?.self ?? { id: "", name: cluster.name },
      nodes: () =>
        this.fleet.nodes().flatMap((node) => node.spec === undefined ? [] : [{ ...node, sealKey: node.spec.sealKey }]),
      current: (service) => this.fleet.current(service),
      packagesOf: (service) => this.packagesOf(service),
      releases: () => this.fleet.releaseArtifacts() ?? [],
      makeRoom: (base, isShort) => this.options.local.makeRoom(base, isShort),
      onPackageStored: () => void local.assets.updateAll(),
      isObeyedBy: (service, node) => this.fleet.isObeyedBy(service, node),
      mayFetchAllCode: (id) => {
        const { view } = this.fleet;
        if (isBackupDeputy(this.fleet, id)) return true;
        return view !== undefined && obeys(view.self, view.node(id) ?? { id, name: "" });
      },
      keeps: (sha256) => this.fleet.releaseArtifacts()?.some((release) => release.package === sha256) === true,
      failedFirstOf: (service) => {
        const plan = this.fleet.view?.services.current(service);
        return plan?.releases.length === 0 ? plan.code.id : undefined;
      },
      deployedSettings: () =>
        local.store.services().flatMap(neededReleases).flatMap(({ marks }) => marks.sealed ?? []).concat(
          this.fleet.secretSettings(),
        ),
      peer: (node) => {
        if (cluster.network === undefined) throw new CellError("UNAVAILABLE", "the network of this node is off");
        return cluster.network.remoteNodes.agentOf(node);
      },
      log,
    });
  }

  /** See `workerVariables`. */
  environmentOf(service: string, release: ReleaseCode): Variables {
    this.leases.node?.beforeStart(service, release.package);
    this.leases.node?.transfers.beforeStart(service, release.marks.kept?.number);
    const variables = workerVariables(service, release, {
      open: (name, settings) => this.#openSettings(name, settings),
      fenceOf: (name) => this.leases.fenceOf(name),
      packagesOf: (name) => this.packagesOf(name),
    });
    const state = this.fleet.desiredState(service);
    // The first release of a pinned service has no trial whose end would prove it.
    const isTried = state !== undefined && !(isPinned(state.size) && state.code.releases.length === 1);
    const isRollingOut = isTried ? state.code.phase === "rolling" : undefined;
    return { ...variables, ...provenVariables(release, isRollingOut) };
  }

  /** The pinned services that are still held back. Without them, a node seems to have lost its services at a reboot. */
  waitingStatuses(): ServiceStatus[] {
    const { heldBack, local: { store } } = this.options;
    const pinned = heldBack.size === 0 ? heldBack : heldBack.intersection(pinnedServicesIn(recordsFile()));
    return [...pinned].flatMap((name) => store.service(name) ?? []).map((stored) =>
      serviceStatus(stored, { state: stored.stopped ? "stopped" : "starting", failure: undefined, up: 0 })
    );
  }

  findings(): KnownFinding[] {
    const text = "it waits for the cluster's records";
    const starting = this.waitingStatuses().filter(({ state }) => state === "starting");
    return [
      ...this.adopter.findings(),
      ...starting.map(({ name }) => ({ code: "service-starting", service: name, text } as const)),
    ];
  }

  /** Whether a service has data on this node, or may have. */
  hasData(service: string): boolean {
    return this.#executor.hasData(service) ?? true;
  }

  /** Whether a service has data on this node of which no other node has a copy. A role copies its files itself. */
  hasOnlyData({ name, releases }: ServiceStatus): boolean {
    return this.#executor.hasData(name) === true && releases.every((one) => roleOf(one.package) === undefined) &&
      (this.fleet.plan(name)?.copies?.candidates.length ?? 0) <= 1;
  }

  /** The packages of the releases that the cluster remembers, newest first. */
  packagesOf(service: string): string[] {
    return this.fleet.desiredState(service)?.code.releases.map((one) => one.package) ?? [];
  }

  /** Returns one of a service's newest secrets, or of those that wait for its first deploy. */
  async secretOf(service: string, name: string): Promise<string | undefined> {
    const kept = await this.fleet.isKept(service) ? this.fleet.current(service) : undefined;
    const settings = kept?.settings ?? this.options.local.store.service(service)?.releases.at(-1)?.marks.sealed ??
      await this.sealed.waiting(service);
    return settings &&
      await this.artifacts.manager.settings.secretOf({ service, package: "", settings }, name);
  }

  /** Starts the fleet. Call it once the cluster has determined whether its network is on. */
  async begin(): Promise<void> {
    // An adopted worker can put its secrets into the error of an event. Settings that do not open are reported elsewhere.
    for (const { name, releases } of this.options.local.supervisor.deployed.all()) {
      for (const { marks: { sealed } } of releases) {
        if (sealed !== undefined) succeeds(() => this.#openSettings(name, sealed));
      }
    }
    const isUnread = this.fleet.releaseArtifacts() === undefined;
    await this.adopter.followUpgrade(this.options.isUpgrading);
    await this.#driver.begin();
    this.adopter.review();
    if (isUnread && !this.options.local.isEnding) this.options.local.prune();
  }

  /** Decrypts a release's variables and secrets. The agent keeps the secrets out of its logs, and tells the worker to. */
  #openSettings(service: string, settings: string): Variables {
    const { env, secrets } = this.artifacts.manager.settings.openApart(service, settings);
    const variables = { ...env, ...secrets };
    const names = Object.keys(secrets).filter((name) => name !== WITHHELD_KEY_MARK);
    hideSecrets(variables, names);
    return { ...variables, ...names.length > 0 && { [SECRET_NAMES_VARIABLE]: names.join(" ") } };
  }

  /** Stops the fleet, so that it gives the supervisor no more orders. */
  async end(): Promise<void> {
    await this.#driver.end();
    await this.#standIns.end();
    this.artifacts.close();
  }
}
