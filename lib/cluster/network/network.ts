import { findMember } from "../../service/agent_api/mod.ts";
import { CellError, logFailure, MS, Notifier, toCellError } from "../../base/mod.ts";
import { NODE_PORT } from "../../host/home/mod.ts";
import { type AdoptedIdentity, canRecertify, shortId, type StoredIdentity } from "../../net/identity/mod.ts";
import { AgentListener, bindAddress, portsToTry } from "../connections/mod.ts";
import { EventTransport } from "./event_transport.ts";
import { FleetTransport } from "./fleet_transport.ts";
import type { Admission } from "../joining/mod.ts";
import type { AuthorityManager } from "../authorities/mod.ts";
import { AgentCredentials, CertificateRenewer, type CredentialsIssuer } from "../credentials/mod.ts";
import { CatalogPublisher, type SchemaCache, ServiceLookup } from "../service_discovery/mod.ts";
import type { CopyFacts, SkewFacts } from "./network_condition_report.ts";
import { PeriodicRefresh } from "./published_facts_refresh.ts";
import {
  makeAdmission,
  makeAuthorityManager,
  makeCoordinates,
  makePortHandlers,
  makeReverseTunnels,
  makeSchemas,
} from "./component_factories.ts";
import { shutOut } from "./member_change_handlers.ts";
import { NetworkContext, type NetworkInputs } from "./network_context.ts";
import { startGossip } from "./start_gossip.ts";
import { BundleTransport } from "./bundle_transport.ts";

/** The time for other agents' calls when a relay restarts. Its tunnels never end sooner, and visitors wait meanwhile. */
const RELAY_STOP_MS = 150 * MS;

/** The inputs of a `Network`, and the callbacks for when it has to stop. */
export interface NetworkOptions extends NetworkInputs {
  /** Called when this node is removed from its cluster. */
  onRemoved(network: Network): void;
  /** Called when this node's certificates have expired and it can issue new ones itself. */
  onOutlived(network: Network): void;
}

/** A node's running network: its listening port, its gossip, and its connections to other agents. */
export class Network extends NetworkContext implements CredentialsIssuer {
  readonly authorities: AuthorityManager;
  readonly schemas: SchemaCache;
  readonly lookup: ServiceLookup;
  readonly portFirst: number;
  readonly portLast: number;
  readonly #ended = new AbortController();
  readonly #admission: Admission;
  #fleet: FleetTransport | undefined;
  #events: EventTransport | undefined;
  #periodicRefresh: PeriodicRefresh | undefined;

  private constructor(override readonly options: NetworkOptions, readonly host: string) {
    super(options, host);
    const { settings: { network }, node, changes } = options;
    this.portFirst = network.instancePorts?.first ?? 0;
    this.portLast = network.instancePorts?.last ?? 0;
    this.authorities = makeAuthorityManager(this);
    this.#admission = makeAdmission(this, this.authorities);
    this.schemas = makeSchemas(this);
    const isRejoining = (): boolean =>
      this.expectsTunnels && !(this.peers.hasReverseTunnels && this.remoteNodes.present().length > 0);
    this.lookup = new ServiceLookup({ remoteNodes: this.remoteNodes, node, changes, isRejoining, ended: this.ended });
  }

  /** Starts listening and joins the gossip. On failure, stops everything that it started and throws. */
  static async start(options: NetworkOptions): Promise<Network> {
    const network = new Network(options, await bindAddress(options.settings.network.host));
    try {
      await network.#start();
      return network;
    } catch (error) {
      await network.stop("silently");
      throw error;
    }
  }

  /** Whether this node is the only member. A node that is no authority has joined others, even if it has met none. */
  get isAlone(): boolean {
    return this.authorities.own !== undefined && this.known.isEmpty;
  }

  /** Aborted when the network is turned off. */
  get ended(): AbortSignal {
    return this.#ended.signal;
  }

  get gossipPort(): number {
    return this.startedGossip().port;
  }

  /** See `GossipNode.dial`. */
  dial(host: string, nodePort: number): void {
    this.startedGossip().dial(host, nodePort);
  }

  /** A node whose clock is so skewed that it and this node ignore each other; undefined if there is none. */
  get skew(): SkewFacts | undefined {
    const skew = this.gossip?.clockSkew;
    if (skew === undefined) return undefined;
    const { node, from, aheadMs } = skew;
    return { name: this.remoteNodes.nameOf(node) ?? shortId(node), from, aheadMs };
  }

  /** A node whose key was recently in use at two addresses at once; undefined if there is none. */
  get copy(): CopyFacts | undefined {
    const copied = this.gossip?.copiedKey;
    if (copied === undefined) return undefined;
    const { node, addresses } = copied;
    const name = node === this.identity.nodeId ? this.identity.name : this.remoteNodes.nameOf(node);
    return { name: name ?? shortId(node), addresses };
  }

  /** The transport for the service scheduler's records. It is the same object for as long as the network is on. */
  get fleet(): FleetTransport {
    return this.#fleet ??= new FleetTransport(this.startedGossip(), this);
  }

  /** The transport for events. It is the same object for as long as the network is on. */
  get events(): EventTransport {
    return this.#events ??= new EventTransport(this.startedGossip(), this);
  }

  /** The parts of membership that travel in bundles. */
  get bundles(): BundleTransport {
    return new BundleTransport(this, this.authorities);
  }

  revoked(): string[] {
    return this.revocations.nodes();
  }

  roots(): Uint8Array {
    return this.trust.roots.encode();
  }

  /** See `ClusterApi.tunnel`. */
  tunnel(node: string, bytes: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, void> {
    // A command that asks all nodes names each by its id. Listing the members for each would take quadratic time.
    const known = this.startedGossip().member(node);
    const { id } = known?.isSelf === false ? known : findMember(this.remoteNodes.members(), node);
    return this.remoteNodes.agentOf(id).agent(bytes);
  }

  /** Shuts a node out, by a revocation that was signed here. Throws as `GossipNode.revoke`, and when it cannot be stored. */
  revoke(revocation: Uint8Array): void {
    this.startedGossip().revoke(revocation);
    // Flush now: the user may power off the machine as soon as the command returns.
    this.options.file.flush();
  }

  /** Resolves when the network is turned off, or `signal` aborts. */
  untilEnded(signal: AbortSignal): Promise<void> {
    return new Notifier().after(0, AbortSignal.any([signal, this.ended]));
  }

  /** Before a restart of the agent: lets the relayed calls finish, while the rest of the network still works for them. */
  async drainRelays(timeoutMs: number): Promise<void> {
    const { relayTable, reverseTunnels, remoteNodes } = this;
    // Ignore failures: if a relay does not answer, its callers learn of the restart when the tunnel
    // drains.
    await relayTable.drain(timeoutMs, () =>
      void Promise.allSettled(
        reverseTunnels?.carriers.map(async (id) => await remoteNodes.agentOf(id).dismissCallers()) ?? [],
      ));
  }

  /** Undoes `drainRelays`. */
  resumeRelays(): void {
    this.relayTable.endDrain();
  }

  /**
   * Stops all components, continuing after errors. With "goodbye", first notifies the other nodes, within a time limit.
   */
  async stop(how: "goodbye" | "silently"): Promise<void> {
    const { file, log } = this.options;
    this.#ended.abort();
    this.paths[Symbol.dispose]();
    this.authorities[Symbol.dispose]();
    this.#periodicRefresh?.[Symbol.dispose]();
    this.renewer?.[Symbol.dispose]();
    this.coordinates?.stop();
    // Drain before closing the reverse tunnels: the workers keep running, and their calls in flight use those tunnels.
    if (how === "silently" && this.reverseTunnels?.isBehindRouter) await this.listener.drain();
    else if (how === "silently" && this.peers.hasReverseTunnels) await this.listener.drain(RELAY_STOP_MS);
    this.reverseTunnels?.[Symbol.dispose]();
    if (how === "goodbye") await this.gossip?.leave();
    this.gossip?.stop();
    const closed = await Promise.allSettled([this.listener?.close(), this.peers.close()]);
    for (const one of closed) {
      if (one.status === "rejected") log(`warn: turning the network off: ${toCellError(one.reason).message}`);
    }
    this.credentials?.[Symbol.dispose]();
    this.known.flush();
    logFailure(log, "error", () => file.flush());
  }

  async #start(): Promise<void> {
    const { settings: { network }, node, file, log } = this.options;
    const { nodeId, clusterId } = this.identity;
    if (this.revocations.has(nodeId)) {
      throw new CellError("FAILED_PRECONDITION", "this node was removed from its cluster. Join again: cell join TOKEN");
    }
    this.credentials = await AgentCredentials.make(() => this.identity, log);
    this.listener = await AgentListener.open({
      host: this.host,
      ports: portsToTry(network.port, file.memory.nodePort, NODE_PORT, this.known.hasNodeBehindRouter),
      credentials: this.credentials.current,
      trust: this.trust,
      handlers: makePortHandlers(this, this.#admission),
      join: (request, address) => this.#admission.admit(request, address),
      onLink: (link) => this.followPath(link),
      farthestRttMs: () => this.gossip?.farthestRttMs ?? 0,
      log,
    });
    this.gossip = await startGossip(this, this.authorities, (node) => this.#onRevoked(node));
    this.coordinates = makeCoordinates(this, this.gossip);
    const { nodePort, gossipPort } = this;
    // Save the ports best effort: a node with a full disk must still be reachable.
    if (file.memory.nodePort !== nodePort || file.memory.gossipPort !== gossipPort) file.note({ nodePort, gossipPort });
    this.publisher = new CatalogPublisher(this.gossip, node, this.advertisements, log);
    this.renewer = new CertificateRenewer({
      current: () => this.#standing,
      isDemoted: (root) => this.trust.roots.list.isRoot(root) && !this.trust.roots.list.isAuthority(root),
      authorities: () => this.authorities.others().map(({ id }) => this.remoteNodes.agentOf(id)),
      adopt: (identity) => this.#adopt(identity),
      log,
    });
    void this.renewer.check();
    this.authorities.reviewSoon();
    this.reverseTunnels = makeReverseTunnels(this);
    this.#periodicRefresh = new PeriodicRefresh({
      network,
      addresses: () => this.addresses,
      onAddresses: (addresses) => this.setAddresses(addresses),
      onClockJump: () => canRecertify(this.#standing, Date.now()) ? this.options.onOutlived(this) : this.#certifyAnew(),
      refresh: () => this.publisher.refresh(),
      log,
    });
    log(
      `the network is on: node ${shortId(nodeId)} of cluster ${shortId(clusterId)}, ports ${this.nodePort} ` +
        `(QUIC and TLS) and ${this.gossipPort} (gossip)`,
    );
  }

  /** This node's identity, with its current authority key. */
  get #standing(): StoredIdentity {
    return { node: this.identity, authority: this.authorities.own };
  }

  #adopt(identity: AdoptedIdentity): void {
    this.stored = this.options.adopt(identity);
    this.startedGossip().describe({}, this.identity);
    this.#certifyAnew();
  }

  #certifyAnew(): void {
    void this.credentials.renew();
    this.renewed.notify();
    void this.renewer.check();
  }

  #onRevoked(node: string): void {
    shutOut(this, node, "was removed from the cluster");
    this.authorities.reviewSoon();
    if (node === this.identity.nodeId) this.options.onRemoved(this);
  }
}
