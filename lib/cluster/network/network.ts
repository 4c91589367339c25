import { findMember } from "../../service/agent_api/mod.ts";
import { CellError, logFailure, MS, type Notifier, toCellError } from "../../base/mod.ts";
import { NODE_PORT } from "../../host/home/mod.ts";
import {
  type AdoptedIdentity,
  canRecertify,
  type NodeIdentity,
  shortId,
  type StoredIdentity,
} from "../../net/identity/mod.ts";
import { type CoordinateManager, measureRtt } from "../coordinates/mod.ts";
import { AgentListener, bindAddress, portsToTry } from "../connections/mod.ts";
import { EventTransport } from "./event_transport.ts";
import { FleetTransport } from "./fleet_transport.ts";
import type { Admission } from "../joining/mod.ts";
import type { AuthorityManager } from "../authorities/mod.ts";
import { AgentCredentials, CertificateRenewer, type CredentialsIssuer } from "../credentials/mod.ts";
import {
  type AdvertisementTable,
  CatalogPublisher,
  type RemoteNodes,
  type SchemaCache,
  ServiceLookup,
} from "../service_discovery/mod.ts";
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
export class Network implements CredentialsIssuer {
  readonly advertisements: AdvertisementTable;
  readonly remoteNodes: RemoteNodes;
  readonly authorities: AuthorityManager;
  readonly schemas: SchemaCache;
  readonly lookup: ServiceLookup;
  readonly renewed: Notifier;
  /** The host at which local processes reach this node's instances. */
  readonly instanceHost: string;
  readonly portFirst: number;
  readonly portLast: number;
  readonly #context: NetworkContext;
  readonly #ended = new AbortController();
  readonly #admission: Admission;
  #fleet: FleetTransport | undefined;
  #events: EventTransport | undefined;
  #periodicRefresh: PeriodicRefresh | undefined;

  private constructor(private readonly options: NetworkOptions, readonly host: string) {
    const { settings: { network }, node, changes } = options;
    const context = this.#context = new NetworkContext(options, host);
    this.advertisements = context.advertisements;
    this.remoteNodes = context.remoteNodes;
    this.renewed = context.renewed;
    this.instanceHost = context.instanceHost;
    this.portFirst = network.instancePorts?.first ?? 0;
    this.portLast = network.instancePorts?.last ?? 0;
    this.authorities = makeAuthorityManager(context);
    this.#admission = makeAdmission(context, this.authorities);
    this.schemas = makeSchemas(context);
    const isRejoining = (): boolean =>
      context.expectsTunnels && !(context.peers.hasReverseTunnels && this.remoteNodes.present().length > 0);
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

  get identity(): NodeIdentity {
    return this.#context.identity;
  }

  /** Whether this node is the only member. A node that is no authority has joined others, even if it has met none. */
  get isAlone(): boolean {
    return this.authorities.own !== undefined && this.#context.known.isEmpty;
  }

  /** Aborted when the network is turned off. */
  get ended(): AbortSignal {
    return this.#ended.signal;
  }

  get addresses(): string[] {
    return [...this.#context.addresses];
  }

  get nodePort(): number {
    return this.#context.nodePort;
  }

  get gossipPort(): number {
    return this.#context.startedGossip().port;
  }

  /** See `GossipNode.dial`. */
  dial(host: string, nodePort: number): void {
    this.#context.startedGossip().dial(host, nodePort);
  }

  /** HOST:PORT where other nodes reach this one's agent. */
  get hints(): string[] {
    return this.#context.hints;
  }

  /** How long the network has been on. */
  get onForMs(): number {
    return this.#context.onForMs;
  }

  /** A node whose clock is so skewed that it and this node ignore each other; undefined if there is none. */
  get skew(): SkewFacts | undefined {
    const skew = this.#context.gossip?.clockSkew;
    if (skew === undefined) return undefined;
    const { node, from, aheadMs } = skew;
    return { name: this.remoteNodes.nameOf(node) ?? shortId(node), from, aheadMs };
  }

  /** A node whose key was recently in use at two addresses at once; undefined if there is none. */
  get copy(): CopyFacts | undefined {
    const copied = this.#context.gossip?.copiedKey;
    if (copied === undefined) return undefined;
    const { node, addresses } = copied;
    const name = node === this.identity.nodeId ? this.identity.name : this.remoteNodes.nameOf(node);
    return { name: name ?? shortId(node), addresses };
  }

  /** The manager of network coordinates; undefined until gossip has started. */
  get coordinates(): CoordinateManager | undefined {
    return this.#context.coordinates;
  }

  /** The transport for the service scheduler's records. It is the same object for as long as the network is on. */
  get fleet(): FleetTransport {
    const own = {
      identity: () => this.identity,
      trust: () => this.#context.trust,
      hasBundles: (node: string) => this.#context.known.bundlePeers().some(({ id }) => id === node),
    };
    return this.#fleet ??= new FleetTransport(this.#context.startedGossip(), this.remoteNodes, own);
  }

  /** The transport for events. It is the same object for as long as the network is on. */
  get events(): EventTransport {
    const context = this.#context;
    return this.#events ??= new EventTransport(
      context.startedGossip(),
      this.remoteNodes,
      context.known,
      context.revocations,
    );
  }

  /** The parts of membership that travel in bundles. */
  get bundles(): BundleTransport {
    return new BundleTransport(this.#context, this.authorities);
  }

  /** See `ClusterApi.measureRtt`. `node` is the id of another node. */
  measureRtt(node: string): Promise<number> {
    return measureRtt(this.remoteNodes.agentOf(node));
  }

  /**
   * See `CatalogInstance.isTlsFaster`. Always false on platforms where a TCP connect that a firewall drops would keep
   * the caller from exiting.
   */
  isTlsFaster(node: string): boolean {
    return this.#context.isTlsFaster(node);
  }

  revoked(): string[] {
    return this.#context.revocations.nodes();
  }

  roots(): Uint8Array {
    return this.#context.trust.roots.encode();
  }

  /** See `ClusterApi.tunnel`. */
  tunnel(node: string, bytes: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, void> {
    // A command that asks all nodes names each by its id. Listing the members for each would take quadratic time.
    const known = this.#context.startedGossip().member(node);
    const { id } = known?.isSelf === false ? known : findMember(this.remoteNodes.members(), node);
    return this.remoteNodes.agentOf(id).agent(bytes);
  }

  /** Shuts a node out, by a revocation that was signed here. Throws as `GossipNode.revoke`, and when it cannot be stored. */
  revoke(revocation: Uint8Array): void {
    this.#context.startedGossip().revoke(revocation);
    // Flush now: the user may power off the machine as soon as the command returns.
    this.options.file.flush();
  }

  /** Resolves when this machine has a network address, or after a while: an interface may be coming up. */
  untilHasAddress(): Promise<void> {
    return this.#context.untilHasAddress();
  }

  /** Resolves when the network is turned off, or `signal` aborts. */
  async untilEnded(signal: AbortSignal): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const onAbort = () => resolve();
    const both = [signal, this.ended];
    for (const one of both) one.addEventListener("abort", onAbort, { once: true });
    if (!both.some(({ aborted }) => aborted)) await promise;
    for (const one of both) one.removeEventListener("abort", onAbort);
  }

  /** Before a restart of the agent: lets the relayed calls finish, while the rest of the network still works for them. */
  async drainRelays(timeoutMs: number): Promise<void> {
    const { relayTable, reverseTunnels, remoteNodes } = this.#context;
    // Ignore failures: if a relay does not answer, its callers learn of the restart when the tunnel
    // drains.
    await relayTable.drain(timeoutMs, () =>
      void Promise.allSettled(
        reverseTunnels?.carriers.map(async (id) => await remoteNodes.agentOf(id).dismissCallers()) ?? [],
      ));
  }

  /** Undoes `drainRelays`. */
  resumeRelays(): void {
    this.#context.relayTable.endDrain();
  }

  /**
   * Stops all components, continuing after errors. With "goodbye", first notifies the other nodes, within a time limit.
   */
  async stop(how: "goodbye" | "silently"): Promise<void> {
    const context = this.#context;
    const { file, log } = this.options;
    this.#ended.abort();
    context.paths[Symbol.dispose]();
    this.authorities[Symbol.dispose]();
    this.#periodicRefresh?.[Symbol.dispose]();
    context.renewer?.[Symbol.dispose]();
    context.coordinates?.stop();
    // Drain before closing the reverse tunnels: the workers keep running, and their calls in flight use those tunnels.
    if (how === "silently" && context.reverseTunnels?.isBehindRouter) await context.listener.drain();
    else if (how === "silently" && context.peers.hasReverseTunnels) await context.listener.drain(RELAY_STOP_MS);
    context.reverseTunnels?.[Symbol.dispose]();
    if (how === "goodbye") await context.gossip?.leave();
    context.gossip?.stop();
    const closed = await Promise.allSettled([context.listener?.close(), context.peers.close()]);
    for (const one of closed) {
      if (one.status === "rejected") log(`warn: turning the network off: ${toCellError(one.reason).message}`);
    }
    context.credentials?.[Symbol.dispose]();
    context.known.flush();
    logFailure(log, "error", () => file.flush());
  }

  async #start(): Promise<void> {
    const context = this.#context;
    const { settings: { network }, node, file, log } = this.options;
    const { nodeId, clusterId } = this.identity;
    if (context.revocations.has(nodeId)) {
      throw new CellError("FAILED_PRECONDITION", "this node was removed from its cluster. Join again: cell join TOKEN");
    }
    context.credentials = await AgentCredentials.make(() => this.identity, log);
    context.listener = await AgentListener.open({
      host: this.host,
      ports: portsToTry(network.port, file.memory.nodePort, NODE_PORT, context.known.hasNodeBehindRouter),
      credentials: context.credentials.current,
      trust: context.trust,
      handlers: makePortHandlers(context, this.#admission),
      join: (request, address) => this.#admission.admit(request, address),
      onLink: (link) => context.followPath(link),
      farthestRttMs: () => context.gossip?.farthestRttMs ?? 0,
      log,
    });
    context.gossip = await startGossip(context, this.authorities, (node) => this.#onRevoked(node));
    context.coordinates = makeCoordinates(context, context.gossip);
    const { nodePort, gossipPort } = this;
    // Save the ports best effort: a node with a full disk must still be reachable.
    if (file.memory.nodePort !== nodePort || file.memory.gossipPort !== gossipPort) file.note({ nodePort, gossipPort });
    context.publisher = new CatalogPublisher(context.gossip, node, this.advertisements, log);
    context.renewer = new CertificateRenewer({
      current: () => this.#standing,
      isDemoted: (root) => context.trust.roots.list.isRoot(root) && !context.trust.roots.list.isAuthority(root),
      authorities: () => this.authorities.others().map(({ id }) => this.remoteNodes.agentOf(id)),
      adopt: (identity) => this.#adopt(identity),
      log,
    });
    void context.renewer.check();
    this.authorities.reviewSoon();
    context.reverseTunnels = makeReverseTunnels(context);
    this.#periodicRefresh = new PeriodicRefresh({
      network,
      addresses: () => context.addresses,
      onAddresses: (addresses) => context.setAddresses(addresses),
      onClockJump: () => canRecertify(this.#standing, Date.now()) ? this.options.onOutlived(this) : this.#certifyAnew(),
      refresh: () => context.publisher.refresh(),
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
    this.#context.stored = this.options.adopt(identity);
    this.#context.startedGossip().describe({}, this.identity);
    this.#certifyAnew();
  }

  #certifyAnew(): void {
    void this.#context.credentials.renew();
    this.renewed.notify();
    void this.#context.renewer.check();
  }

  #onRevoked(node: string): void {
    shutOut(this.#context, node, "was removed from the cluster");
    this.authorities.reviewSoon();
    if (node === this.identity.nodeId) this.options.onRemoved(this);
  }
}
