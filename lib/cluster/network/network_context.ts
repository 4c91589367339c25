import {
  ANY_HOSTS,
  formatAddress,
  holdsWithin,
  isSlowPath,
  MS,
  Notifier,
  notStartedError,
  SECOND,
} from "../../base/mod.ts";
import type { GossipNode } from "../gossip/mod.ts";
import type { NodeSettings } from "../../host/home/mod.ts";
import {
  type AdoptedIdentity,
  createTrust,
  type NodeIdentity,
  RevocationSet,
  type RootStore,
  type StoredIdentity,
  type Trust,
} from "../../net/identity/mod.ts";
import type { Link, RemotePeer } from "../../net/mod.ts";
import { LinkRegistry } from "../../net/tls/mod.ts";
import { canAbandonConnect } from "../../host/sys/mod.ts";
import {
  AdvertisementTable,
  type CatalogPublisher,
  type ChangeNotifier,
  RemoteNodes,
} from "../service_discovery/mod.ts";
import { type ClusterFile, KnownMembers } from "../persistence/mod.ts";
import type { CoordinateManager } from "../coordinates/mod.ts";
import {
  type AgentDialer,
  type AgentListener,
  dialAgent,
  isLoopbackOnly,
  isOnLargeLan,
  ownAddresses,
  PeerPool,
  RelayTable,
  type ReverseTunnels,
  SlowPathDialer,
  TransportSelector,
} from "../connections/mod.ts";
import type { Tokens } from "../joining/mod.ts";
import { agentPeer, type LocalNode, PeerHandlers } from "../peer_api/mod.ts";
import type { AgentCredentials, CertificateRenewer } from "../credentials/mod.ts";

/** How long after the network's start the reverse tunnels of the previous agent are expected back. */
const TUNNELS_RETURN_MS = 5 * SECOND;

/** How long to wait for a network address before a token is created, and the poll interval meanwhile. */
const ADDRESS_MS_MAX = 3 * SECOND;
const ADDRESS_POLL_MS = 100 * MS;

/** The settings and dependencies of a `Network`. */
export interface NetworkInputs {
  readonly stored: StoredIdentity;
  readonly rootStore: RootStore;
  /** Stores a renewed identity. */
  adopt(identity: AdoptedIdentity): StoredIdentity;
  readonly file: ClusterFile;
  /** Where the other members are remembered. */
  readonly membersFile: string;
  /** Where this node's coordinate is remembered. */
  readonly coordinateFile: string;
  readonly tokens: Tokens;
  readonly changes: ChangeNotifier;
  readonly settings: NodeSettings;
  readonly version: string;
  readonly node: LocalNode;
  /** The handlers of methods between agents that stay registered when the network restarts. */
  readonly handlers: PeerHandlers;
  /** See `AdmissionContext.beforeJoin`. */
  beforeJoin(): Promise<Disposable | undefined>;
  readonly log: (line: string) => void;
}

/**
 * The part of a `Network` that its components share. The constructor makes the components that need no port. `Network` sets
 * the others, one after the other, while it starts.
 */
export class NetworkContext {
  readonly advertisements = new AdvertisementTable((instance, advertisement) =>
    this.publisher.onAdvertisement(instance, advertisement)
  );
  readonly remoteNodes: RemoteNodes;
  readonly renewed = new Notifier();
  /** The host at which local processes reach this node's instances. */
  readonly instanceHost: string;
  readonly #startedAt = performance.now();
  readonly links = new LinkRegistry();
  readonly transports = new TransportSelector((node) => this.#onTransport(node));
  readonly paths: SlowPathDialer = new SlowPathDialer({
    dial: (target, path, signal, isBulk) => dialAgent(target, { ...this.dialer, ...path }, signal, isBulk),
    rttOfNode: (node) => this.rttOf(node),
    onMeasured: (node, rttMs) => this.gossip?.measured(node, rttMs),
    onLateLink: (target, link) => this.peers.offer(target, link),
  });
  readonly peers: PeerPool;
  readonly relayTable = new RelayTable((peer, why) => this.listener.dismiss(peer, why));
  /** Answers calls from other agents. It has the handlers of `options`, and this network's components add their own. */
  readonly handlers: PeerHandlers;
  readonly known: KnownMembers;
  readonly revocations: RevocationSet;
  readonly trust: Trust;
  stored: StoredIdentity;
  addresses: string[];
  credentials!: AgentCredentials;
  listener!: AgentListener;
  gossip: GossipNode | undefined;
  coordinates: CoordinateManager | undefined;
  publisher!: CatalogPublisher;
  renewer!: CertificateRenewer;
  reverseTunnels: ReverseTunnels | undefined;

  /** `host` is the one that the agent listens at. */
  constructor(readonly options: NetworkInputs, host: string) {
    const { stored, rootStore: { signedRoots: roots }, settings: { network }, file } = options;
    this.stored = stored;
    this.handlers = new PeerHandlers(options.handlers);
    this.addresses = ownAddresses(network);
    this.instanceHost = ANY_HOSTS.has(host) ? "127.0.0.1" : host;
    this.revocations = new RevocationSet(roots);
    this.revocations.restore(Buffer.from(file.memory.revocations, "base64"), Date.now());
    this.trust = { ...createTrust(stored.node.authorityPem, (node) => this.revocations.has(node)), roots };
    this.peers = new PeerPool(
      (target, signal) => this.paths.dial(target, signal),
      (node) => this.#whereabouts(node),
      (node, rttMs) => this.coordinates?.onCallTrip(node, rttMs),
      {
        pool: new PeerPool(
          (target, signal) => this.paths.dial(target, signal, true),
          (node) => this.#whereabouts(node),
          undefined,
          undefined,
          (target) => this.paths.rttOf(target),
        ),
        isWanted: (node) => canAbandonConnect() && this.transports.isTlsFasterForBulk(node),
      },
      (target) => this.paths.rttOf(target),
    );
    this.known = new KnownMembers(options.membersFile, this.identity.clusterId, options.log);
    const missing = (present: ReadonlySet<string>) => this.known.missing(present, this.onForMs);
    this.remoteNodes = new RemoteNodes(() => this.startedGossip(), this.peers, missing, this.instanceHost);
  }

  get identity(): NodeIdentity {
    return this.stored.node;
  }

  get nodePort(): number {
    return this.listener.port;
  }

  /** The dependencies of `dialAgent` and `isReachable`. */
  get dialer(): AgentDialer {
    return {
      credentials: this.credentials.current,
      trust: this.trust,
      registry: this.links,
      ownHost: this.options.settings.network.host,
      relaysOf: (node) => this.remoteNodes.relaysOf(node).filter(({ nodeId }) => nodeId !== this.identity.nodeId),
      agentOf: (node) => this.remoteNodes.agentOf(node),
      isTlsFaster: (node) => this.isTlsFaster(node),
      isOnLargeLan: (node) => this.#isOnLargeLan(node),
    };
  }

  /** HOST:PORT where other nodes reach this one's agent. */
  get hints(): string[] {
    return this.addresses.map((host) => formatAddress(host, this.nodePort));
  }

  /** Whether this agent has just started, and nodes behind routers may be about to open their tunnels to it. */
  get expectsTunnels(): boolean {
    return this.onForMs < TUNNELS_RETURN_MS && this.known.hasNodeBehindRouter && !this.reverseTunnels?.isBehindRouter;
  }

  /** How long the network has been on. */
  get onForMs(): number {
    return performance.now() - this.#startedAt;
  }

  /**
   * See `CatalogInstance.isTlsFaster`. Always false on platforms where a TCP connect that a firewall drops would keep
   * the caller from exiting.
   */
  isTlsFaster(node: string): boolean {
    return canAbandonConnect() && this.transports.isTlsFaster(node);
  }

  /** See `MemberDistances.of`. */
  rttOf(node: string): number | undefined {
    return this.gossip?.rttOf(node);
  }

  /** Takes the round trip that an accepted link has measured, and tells a link that seems near the known one. */
  followPath(link: Link): void {
    const { node } = link.peer as RemotePeer;
    const { pathRttMs } = link;
    // Only a direct TCP connection has a TCP state. The connect of a relayed one has measured the loopback.
    const isMeasured = link.readTcpState !== undefined || isSlowPath(pathRttMs);
    if (isMeasured && pathRttMs !== undefined) this.gossip?.measured(node, pathRttMs);
    if (!isSlowPath(pathRttMs)) link.pathRttMs = this.rttOf(node);
  }

  /** Returns the peer identity of a node's agent, for a link that is tunneled through a call. */
  peerOf(node: string): RemotePeer {
    return agentPeer(this.identity.clusterId, node, this.remoteNodes.nameOf(node));
  }

  /**
   * Returns the gossip node. Throws UNAVAILABLE if it has not started yet, which can happen because the port opens
   * first.
   */
  startedGossip(): GossipNode {
    if (this.gossip !== undefined) return this.gossip;
    throw notStartedError("UNAVAILABLE", "the network of this node is being turned on. Try again.");
  }

  /** Resolves when this machine has a network address, or after a while: an interface may be coming up. */
  async untilHasAddress(): Promise<void> {
    const { settings: { network } } = this.options;
    if (!ANY_HOSTS.has(network.host)) return;
    await holdsWithin(ADDRESS_MS_MAX, () => {
      if (!isLoopbackOnly(this.addresses)) return true;
      const found = ownAddresses(network);
      if (!isLoopbackOnly(found)) this.setAddresses(found);
      return !isLoopbackOnly(this.addresses);
    }, { intervalMs: ADDRESS_POLL_MS });
  }

  /** Takes new addresses of this machine, and tells the other nodes. */
  setAddresses(addresses: string[]): void {
    this.addresses = addresses;
    this.startedGossip().describe({ addresses });
  }

  /** Reconnects to a node and notifies watchers, because the faster transport to it has changed. */
  #onTransport(node: string): void {
    if (!this.#isOnLargeLan(node)) this.peers.renew(node);
    this.options.changes.notifyEach(this.gossip?.catalog.servicesOf(node) ?? []);
  }

  #isOnLargeLan(node: string): boolean {
    const { gossip, transports } = this;
    if (gossip === undefined || !canAbandonConnect()) return false;
    const record = gossip.member(node)?.record;
    return record !== undefined && isOnLargeLan(record, gossip.live, transports.losesPackets(node));
  }

  #whereabouts(node: string): string | undefined {
    const record = this.gossip?.member(node)?.record;
    if (record === undefined) return undefined;
    const { addresses, nodePort, tlsPort, startedAtMs } = record;
    return JSON.stringify([addresses, nodePort, tlsPort, startedAtMs]);
  }
}
