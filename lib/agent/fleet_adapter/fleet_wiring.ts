import { SEALED_VARIABLE } from "../../service/agent_api/mod.ts";
import { CellError } from "../../base/mod.ts";
import type { Variables } from "../../cluster/fleet/artifacts/mod.ts";
import { type Cluster, ClusterService } from "../../cluster/mod.ts";
import { DesiredStateEditor, Fleet, FleetService, SecretMerger } from "../../cluster/fleet/mod.ts";
import { type NodeSettings, recordsFile, takeoversFile } from "../../host/home/mod.ts";
import { LeaseManager } from "../../cluster/fleet/exactly_one/mod.ts";
import type { StoredService } from "../state/mod.ts";
import { FleetArtifacts } from "./fleet_artifacts.ts";
import { DeployChecks } from "./deploy_checks.ts";
import { keptWorkerVariables } from "./worker_variables.ts";
import { markOf } from "../deployed/mod.ts";
import { LocalCommandRedirect } from "./local_command_redirect.ts";
import { OrderExecutor } from "./order_executor.ts";
import type { LocalServices } from "../services/mod.ts";
import { type AgentService, ScalingService } from "../api/mod.ts";
import { ClusterScope } from "../autoscaler/mod.ts";
import { SecretsService } from "./secrets_service.ts";
import { ReplacedLocalDeploys } from "./replaced_local_deploys.ts";
import { FailoverWait } from "./failover_wait.ts";

/** The parts of the agent that the fleet is put together from. */
export interface FleetWiringOptions {
  readonly local: LocalServices;
  readonly node: AgentService;
  readonly cluster: Cluster;
  readonly settings: NodeSettings;
  /** See `heldBackOf`. */
  readonly heldBack: Set<string>;
  log(line: string): void;
}

/** The kept services that a starting agent does not start before it has listened: all of which no worker runs. */
export function heldBackOf(services: readonly StoredService[], running: readonly string[]): Set<string> {
  const kept = services.filter(({ releases }) => releases.some((release) => markOf(release) !== undefined));
  return new Set(kept.map(({ name }) => name).filter((name) => !running.includes(name)));
}

/** Puts the fleet together with this agent's supervisor, network, artifacts and leases. */
export class FleetWiring {
  readonly fleet: Fleet;
  readonly editor: DesiredStateEditor;
  readonly leases: LeaseManager;
  /** They answer the agent's methods, and stand before the parts that answer for this node alone. */
  readonly parts: readonly object[];
  readonly #takeovers: ReplacedLocalDeploys;
  #artifacts: FleetArtifacts | undefined;

  constructor(private readonly options: FleetWiringOptions) {
    const { local, node, cluster, settings, heldBack, log } = options;
    const artifacts = {
      prepare: (...args: Parameters<FleetArtifacts["prepare"]>) => this.artifacts.prepare(...args),
      listedSecrets: (...args: Parameters<FleetArtifacts["listedSecrets"]>) => this.artifacts.listedSecrets(...args),
      merge: (...args: Parameters<FleetArtifacts["merge"]>) => this.artifacts.merge(...args),
      changesSecrets: (...args: Parameters<FleetArtifacts["changesSecrets"]>) => this.artifacts.changesSecrets(...args),
      endWaiting: (...args: Parameters<FleetArtifacts["endWaiting"]>) => this.artifacts.endWaiting(...args),
      obtain: (...args: Parameters<FleetArtifacts["obtain"]>) => this.artifacts.obtain(...args),
      retain: (...args: Parameters<FleetArtifacts["retain"]>) => this.artifacts.retain(...args),
    };
    const leases = this.leases = new LeaseManager({
      node: () => cluster.name,
      absenceOf: (name): string | undefined => this.fleet.absenceOf(name),
      onChange: (name) => this.fleet.requestReconcile(name),
      log,
    });
    const flush = async () => await this.fleet.session?.file.flush();
    const takeovers = this.#takeovers = new ReplacedLocalDeploys(takeoversFile(), local, log);
    const host = new OrderExecutor({
      local,
      artifacts,
      takeovers,
      heldBack,
      flush,
      outdatedSecrets: async (name, release) =>
        (await this.editor.missedSecrets(name, release)).map(({ name }) => name),
      onFiles: (name) => this.fleet.requestReconcile(name),
      log,
    });
    const sealKey = () => this.artifacts.key.publicKey;
    const { scaled, deployed } = local.supervisor;
    const onDesiredState = (name?: string): void => {
      scaled.review(name);
      merger.review(name);
    };
    const fleet = this.fleet = new Fleet({
      path: recordsFile(),
      cluster,
      settings,
      host,
      artifacts,
      leases,
      sealKey,
      onDesiredState,
      log,
    });
    scaled.join(new ClusterScope(fleet, deployed));
    const deploys = new DeployChecks(local, cluster);
    const editor = this.editor = new DesiredStateEditor({ fleet, deploys, artifacts, leases });
    const merger: SecretMerger = new SecretMerger(fleet, editor, log);
    const service = new FleetService({
      merger,
      fleet,
      editor,
      deploys,
      members: () => cluster.overview.members(),
      failureText: (name, reason) => host.failures.find(name, reason),
    });
    const scaling = new ScalingService(local, { ownName: () => cluster.name, fleet, editor, deploys });
    const failover = new FailoverWait({
      fleet,
      isHere: (name) => local.supervisor.deployed.get(name)?.stopped === false,
      isElsewhere: (name) => cluster.network?.remoteNodes.hasInstance(name) === true,
    });
    const isHeldBack = (name: string) => heldBack.has(name);
    const isHere = (name: string) => deployed.get(name) !== undefined;
    const others = new ClusterService(cluster);
    const routing = new LocalCommandRedirect({ node, others, fleet, editor, service, failover, isHeldBack, isHere });
    this.parts = [scaling, routing, service, new SecretsService(this)];
    local.sparedPackages = () =>
      fleet.releaseArtifacts()?.map((one) => one.package).concat(takeovers.releases().map((one) => one.package));
  }

  /** Made at the first need: a single machine that keeps nothing has no key for sealed settings. */
  get artifacts(): FleetArtifacts {
    const { local, cluster, log } = this.options;
    return this.#artifacts ??= new FleetArtifacts({
      self: () => this.fleet.session?.core.self ?? { id: "", name: cluster.name },
      nodes: () =>
        this.fleet.nodes().flatMap((node) => node.spec === undefined ? [] : [{ ...node, sealKey: node.spec.sealKey }]),
      current: (service) => this.fleet.current(service),
      isObeyedBy: (service, node) => this.fleet.isObeyedBy(service, node),
      keeps: (sha256) => this.fleet.releaseArtifacts()?.some((release) => release.package === sha256) === true,
      failedFirstOf: (service) => {
        const plan = this.fleet.session?.changes.current(service);
        return plan?.releases.length === 0 ? plan.code.id : undefined;
      },
      deployedSettings: () =>
        [...local.store.services().flatMap(({ releases }) => releases), ...this.#takeovers.releases()].flatMap((
          { env },
        ) => env[SEALED_VARIABLE] ?? []).concat(this.fleet.secretSettings()),
      peer: (node) => {
        if (cluster.network === undefined) throw new CellError("UNAVAILABLE", "the network of this node is off");
        return cluster.network.remoteNodes.agentOf(node);
      },
      log,
    });
  }

  /** See `keptWorkerVariables`. */
  environmentOf(service: string, stored: Variables): Variables {
    return keptWorkerVariables(service, stored, {
      open: (name, settings) => this.artifacts.manager.settings.open(name, settings),
      fenceOf: (name) => this.leases.fenceOf(name),
    });
  }

  /** To be called when the cluster has looked whether its network is on. */
  async begin(): Promise<void> {
    const isUnread = this.fleet.releaseArtifacts() === undefined;
    await this.fleet.begin();
    if (isUnread && !this.options.local.isEnding) this.options.local.prune();
  }

  /** Gives no more orders. */
  async end(): Promise<void> {
    await this.fleet.end();
    this.#artifacts?.manager.close();
  }
}
