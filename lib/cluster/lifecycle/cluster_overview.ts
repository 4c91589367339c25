import type { CatalogInstance, ClusterStatus, Member, NetworkCondition } from "../../service/agent_api/mod.ts";
import { compareText, notStartedError } from "../../base/mod.ts";
import { type NodeSettings, parseHostPort } from "../../host/home/mod.ts";
import type { StoredIdentity } from "../../net/identity/mod.ts";
import {
  type ChangeNotifier,
  compareInstances,
  InstanceWatchers,
  type LocalFacts,
  LocalInstanceCache,
  localInstances,
} from "../service_discovery/mod.ts";
import type { LocalNode } from "../peer_api/mod.ts";
import type { Network } from "../network/mod.ts";
import { ownAddresses } from "../connections/mod.ts";

/** The dependencies of `ClusterOverview`. */
export interface ClusterOverviewOptions {
  readonly settings: NodeSettings;
  readonly version: string;
  readonly node: LocalNode;
  readonly changes: ChangeNotifier;
  /** Returns this node's identity. Its `authority` field is the node's authority key. */
  who(): Promise<StoredIdentity>;
  /** Returns the running network, or undefined while it is off. */
  network(): Network | undefined;
  condition(): NetworkCondition;
}

/** Reports the cluster's status, members and instances to callers. Works on a standalone node too. */
export class ClusterOverview {
  readonly #localCache: LocalInstanceCache;
  readonly #watchers: InstanceWatchers;

  constructor(private readonly options: ClusterOverviewOptions) {
    const { node, changes } = options;
    this.#localCache = new LocalInstanceCache(node, changes.any);
    this.#watchers = new InstanceWatchers(
      changes,
      async (service) => this.withEstimates(await this.#instances(this.#localCache.recent(), service)),
    );
  }

  async status(): Promise<ClusterStatus> {
    const { node, authority } = await this.options.who();
    const { settings } = this.options;
    const network = this.options.network();
    const { state, problem } = this.options.condition();
    return {
      cluster: node.clusterId,
      nodeId: node.nodeId,
      node: network?.identity.name ?? settings.id,
      region: settings.region,
      zone: settings.zone,
      network: network !== undefined,
      state,
      problem,
      authority: authority !== undefined,
      addresses: network?.addresses ?? ownAddresses(settings.network),
      nodePort: network?.nodePort ?? null,
      gossipPort: network?.gossipPort ?? null,
      certificateExpiresAt: new Date(node.notAfterMs),
    };
  }

  /** The addresses, without ports, at which this node knows the other members. */
  hosts(): string[] {
    return this.options.network()?.remoteNodes.members().flatMap(({ address }) => parseHostPort(address)?.host ?? []) ??
      [];
  }

  async members(): Promise<Member[]> {
    const own = await this.#self(this.#localCache.count());
    const network = this.options.network();
    const all = network === undefined
      ? [own]
      : [own, ...network.remoteNodes.members()].map((one) => network.authorities.marked(one));
    return all.sort((a, b) => compareText(a.name, b.name) || compareText(a.id, b.id));
  }

  /** Returns the callable instances on all nodes, limited to `service` if it is given. */
  instances(service: string | undefined): Promise<CatalogInstance[]> {
    return this.#instances(this.#localCache.now(), service);
  }

  /** The instances with `rttMs` and `isTlsFaster`, for callers. */
  withEstimates(instances: CatalogInstance[]): CatalogInstance[] {
    const network = this.options.network();
    const marked = instances.map((one) => network?.isTlsFaster(one.nodeId) ? { ...one, isTlsFaster: true } : one);
    return network?.coordinates?.withEstimates(marked, this.options.settings.region) ?? marked;
  }

  /** Names of all services that run, here and elsewhere, sorted. */
  services(): string[] {
    const here = this.#localCache.now().running.map(({ service }) => service);
    return [...new Set([...here, ...this.options.network()?.remoteNodes.services() ?? []])].sort();
  }

  /** See `InstanceWatchers.watch`. */
  watch(service: string | undefined, signal: AbortSignal): AsyncGenerator<CatalogInstance[], void, void> {
    return this.#watchers.watch(service, signal);
  }

  /** Returns, as JSON, the API schema whose fingerprint is `species`. Throws NOT_FOUND if no node has it. */
  async speciesSchema(species: string): Promise<string> {
    const network = this.options.network();
    const schema = await (network === undefined ? this.options.node.schemaOf(species) : network.schemas.find(species));
    if (schema !== undefined) return schema;
    throw notStartedError(
      "NOT_FOUND",
      `looking for the schema of species ${species.slice(0, 16)}: no instance on this node has it`,
    );
  }

  async #instances(facts: LocalFacts, service: string | undefined): Promise<CatalogInstance[]> {
    const self = await this.#self(facts.running.length);
    const network = this.options.network();
    const own = localInstances(self, facts, network, service);
    return [...own, ...network?.remoteNodes.instances(service) ?? []].sort(compareInstances);
  }

  async #self(instances: number): Promise<Member> {
    const { node, authority } = await this.options.who();
    const { settings, version } = this.options;
    const network = this.options.network();
    return {
      name: network?.identity.name ?? settings.id,
      id: node.nodeId,
      address: network?.hints[0] ?? "",
      state: "alive",
      sinceMs: network?.onForMs ?? 0,
      region: settings.region,
      zone: settings.zone,
      version,
      instances,
      isAuthority: authority !== undefined,
      isSelf: true,
    };
  }
}
