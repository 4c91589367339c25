import { findMember } from "../service/agent_api/mod.ts";
import { CellError, formatAddress, MS, Notifier, SECOND, toCellError } from "../base/mod.ts";
import type { ClusterMember, GossipNode } from "./gossip/mod.ts";
import { NODE_PORT, type NodeSettings } from "../host/home/mod.ts";
import {
  type AdoptedIdentity,
  canRecertify,
  createTrust,
  type Holding,
  type NodeIdentity,
  RevocationSet,
  shortId,
  type StoredIdentity,
  type Trust,
} from "../net/identity/mod.ts";
import { closeQuicLinksOf } from "../net/quic/mod.ts";
import { LinkRegistry } from "../net/tls/mod.ts";
import { canAbandonConnect } from "../host/sys/mod.ts";
import { isBehindRouter } from "./carriers.ts";
import type { Changes } from "./changes.ts";
import type { ClusterFile } from "./cluster_file.ts";
import { CoordinateKeeper, measureRtt } from "./coordinates/mod.ts";
import { dialAgent } from "./dial_agent.ts";
import { Doorstep } from "./doorstep.ts";
import { EventLink } from "./event_link.ts";
import { FasterTransports } from "./faster_transport.ts";
import { FleetLink } from "./fleet_link.ts";
import { Gatekeeper, type Tokens, WrongTokens } from "./joining/mod.ts";
import { Holders } from "./holders/mod.ts";
import type { CredentialsIssuer } from "./issue_credentials.ts";
import { KnownMembers } from "./known_members.ts";
import { portsToTry } from "./listen.ts";
import { listeningHost } from "./listening_host.ts";
import type { LocalNode } from "./local_node.ts";
import { Lookup } from "./lookup.ts";
import { memberOf } from "./member_of.ts";
import { Neighbours } from "./neighbours.ts";
import type { CopyFacts, SkewFacts } from "./network_condition.ts";
import { NodeRenewal } from "./node_renewal.ts";
import { ANY_HOSTS, isNowhere, ownAddresses } from "./own_addresses.ts";
import { AgentCredentials } from "./agent_credentials.ts";
import { agentPeer, PeerService } from "./peer_service.ts";
import { Peers } from "./peers.ts";
import { Presences } from "./presences.ts";
import { Published } from "./published.ts";
import { SpeciesSchemas } from "./species_schemas.ts";
import { startGossip } from "./start_gossip.ts";
import { Tethers } from "./tethers.ts";
import { Upkeep } from "./upkeep.ts";

/** How long a machine without an address is given to get one before it invites others, and between two looks. */
const ADDRESS_MS_MAX = 3 * SECOND;
const ADDRESS_LOOK_MS = 100 * MS;

/** Nodes that a new member is told to gossip with. */
const CONTACTS_MAX = 8;

/** What a network is made from. */
export interface NetworkOptions {
  readonly stored: StoredIdentity;
  readonly holding: Holding;
  /** Keeps a renewed identity. */
  adopt(identity: AdoptedIdentity): StoredIdentity;
  readonly file: ClusterFile;
  /** Where the other members are remembered. */
  readonly membersFile: string;
  /** Where this node's coordinate is remembered. */
  readonly coordinateFile: string;
  readonly tokens: Tokens;
  readonly changes: Changes;
  readonly settings: NodeSettings;
  readonly version: string;
  readonly node: LocalNode;
  /** This node was removed from its cluster. */
  onRemoved(network: Network): void;
  /** Its certificates have ended, and it can make others by itself. */
  onOutlived(network: Network): void;
  readonly log: (line: string) => void;
}

/** What a node is to others while its network is on: reachable, part of the gossip, and in touch with their agents. */
export class Network implements CredentialsIssuer {
  readonly presences = new Presences((instance, advertisement) => this.#published.onPresence(instance, advertisement));
  readonly neighbours: Neighbours;
  readonly holders: Holders;
  readonly schemas: SpeciesSchemas;
  readonly lookup: Lookup;
  readonly renewed = new Notifier();
  /** Where instances of this node are reached from this machine. */
  readonly instanceHost: string;
  readonly portFirst: number;
  readonly portLast: number;
  readonly #startedAt = performance.now();
  readonly #ended = new AbortController();
  readonly #links = new LinkRegistry();
  readonly #transports = new FasterTransports((node) => this.#onTransport(node));
  readonly #peers: Peers;
  readonly #known: KnownMembers;
  readonly #revocations: RevocationSet;
  readonly #trust: Trust;
  readonly #gatekeeper: Gatekeeper;
  #stored: StoredIdentity;
  #addresses: string[];
  #credentials!: AgentCredentials;
  #doorstep!: Doorstep;
  #gossip: GossipNode | undefined;
  #coordinates: CoordinateKeeper | undefined;
  #fleet: FleetLink | undefined;
  #events: EventLink | undefined;
  #published!: Published;
  #renewal!: NodeRenewal;
  #upkeep: Upkeep | undefined;
  #tethers: Tethers | undefined;

  private constructor(private readonly options: NetworkOptions, readonly host: string) {
    const { stored, holding: { book: roots }, settings: { network }, file } = options;
    this.#stored = stored;
    this.#addresses = ownAddresses(network);
    this.instanceHost = ANY_HOSTS.has(host) ? "127.0.0.1" : host;
    this.portFirst = network.instancePorts?.first ?? 0;
    this.portLast = network.instancePorts?.last ?? 0;
    this.#revocations = new RevocationSet(roots);
    this.#revocations.restore(Buffer.from(file.memory.revocations, "base64"), Date.now());
    this.#trust = { ...createTrust(stored.node.authorityPem, (node) => this.#revocations.has(node)), roots };
    this.#peers = new Peers(
      (target, signal) =>
        dialAgent(
          target,
          {
            credentials: this.#credentials.current,
            trust: this.#trust,
            registry: this.#links,
            carriersOf: (node) =>
              this.neighbours.carriersOf(node).filter(({ nodeId }) => nodeId !== this.identity.nodeId),
            agentOf: (node) => this.neighbours.agentOf(node),
            isTlsFaster: (node) => this.isTlsFaster(node),
          },
          signal,
        ),
      (node) => this.#whereabouts(node),
      (node, rttMs) => this.#coordinates?.onCallTrip(node, rttMs),
    );
    this.#known = new KnownMembers(options.membersFile, this.identity.clusterId, options.log);
    const missing = (present: ReadonlySet<string>) => this.#known.missing(present, this.onForMs);
    this.neighbours = new Neighbours(() => this.#begun(), this.#peers, missing);
    this.holders = this.#makeHolders();
    this.#gatekeeper = this.#makeGatekeeper();
    this.schemas = this.#makeSchemas();
    const { node, changes } = options;
    this.lookup = new Lookup({ neighbours: this.neighbours, node, changes, ended: this.ended });
  }

  /** Listens, and joins the gossip. Throws what keeps it from that; then nothing is left of it. */
  static async start(options: NetworkOptions): Promise<Network> {
    const network = new Network(options, await listeningHost(options.settings.network.host));
    try {
      await network.#start();
      return network;
    } catch (error) {
      await network.stop("silently");
      throw error;
    }
  }

  get identity(): NodeIdentity {
    return this.#stored.node;
  }

  /** Aborted when the network is turned off. */
  get ended(): AbortSignal {
    return this.#ended.signal;
  }

  get addresses(): string[] {
    return [...this.#addresses];
  }

  get nodePort(): number {
    return this.#doorstep.port;
  }

  get gossipPort(): number {
    return this.#begun().port;
  }

  /** HOST:PORT where other nodes reach this one's agent. */
  get hints(): string[] {
    return this.#addresses.map((host) => formatAddress(host, this.nodePort));
  }

  /** For how long it is on. */
  get onForMs(): number {
    return performance.now() - this.#startedAt;
  }

  /** A node that does not hear this one, and is not heard, for their clocks; undefined where there is none. */
  get skew(): SkewFacts | undefined {
    const skew = this.#gossip?.clockSkew;
    if (skew === undefined) return undefined;
    const { node, from, aheadMs } = skew;
    return { name: this.neighbours.nameOf(node) ?? shortId(node), from, aheadMs };
  }

  /** A node that has run twice lately; undefined where there is none. */
  get copy(): CopyFacts | undefined {
    const copied = this.#gossip?.copiedKey;
    if (copied === undefined) return undefined;
    const { node, addresses } = copied;
    const name = node === this.identity.nodeId ? this.identity.name : this.neighbours.nameOf(node);
    return { name: name ?? shortId(node), addresses };
  }

  /** Undefined until the gossip has begun. */
  get coordinates(): CoordinateKeeper | undefined {
    return this.#coordinates;
  }

  /** The same object for as long as the network is on. */
  get fleet(): FleetLink {
    const own = { identity: () => this.identity, trust: () => this.#trust };
    return this.#fleet ??= new FleetLink(this.#begun(), this.neighbours, own);
  }

  /** The same object for as long as the network is on. */
  get events(): EventLink {
    return this.#events ??= new EventLink(this.#begun(), this.neighbours, this.#known, this.#revocations);
  }

  /** See `ClusterApi.measureRtt`. `node` is the id of another node. */
  measureRtt(node: string): Promise<number> {
    return measureRtt(this.neighbours.agentOf(node));
  }

  /** See `CatalogInstance.isTlsFaster`. Never on a platform where a firewall that drops TCP would keep a caller from ending. */
  isTlsFaster(node: string): boolean {
    return canAbandonConnect() && this.#transports.isTlsFaster(node);
  }

  revoked(): string[] {
    return this.#revocations.nodes();
  }

  roots(): Uint8Array {
    return this.#trust.roots.encode();
  }

  /** See `ClusterApi.tunnel`. */
  tunnel(node: string, bytes: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, void> {
    return this.neighbours.agentOf(findMember(this.neighbours.members(), node).id).agent(bytes);
  }

  /** Shuts a node out, by a revocation that was signed here. Throws as `GossipNode.revoke`, and when it cannot be stored. */
  revoke(revocation: Uint8Array): void {
    this.#begun().revoke(revocation);
    // The caller may pull the plug as soon as it has the answer.
    this.options.file.flush();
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

  /** Ends everything, whatever goes wrong on the way. With "goodbye" the others are told before, within a bound. */
  async stop(how: "goodbye" | "silently"): Promise<void> {
    const { file, log } = this.options;
    this.#ended.abort();
    this.holders[Symbol.dispose]();
    this.#upkeep?.[Symbol.dispose]();
    this.#tethers?.[Symbol.dispose]();
    this.#renewal?.[Symbol.dispose]();
    this.#coordinates?.stop();
    if (how === "goodbye") await this.#gossip?.leave();
    this.#gossip?.stop();
    const closed = await Promise.allSettled([this.#doorstep?.close(), this.#peers.close()]);
    for (const one of closed) {
      if (one.status === "rejected") log(`warn: turning the network off: ${toCellError(one.reason).message}`);
    }
    this.#credentials?.[Symbol.dispose]();
    this.#known.flush();
    try {
      file.flush();
    } catch (error) {
      log(`error: ${toCellError(error).message}`);
    }
  }

  async #start(): Promise<void> {
    const { settings: { network }, node, file, log } = this.options;
    const { nodeId, clusterId } = this.identity;
    if (this.#revocations.has(nodeId)) {
      throw new CellError("FAILED_PRECONDITION", "this node was removed from its cluster. Join again: cell join TOKEN");
    }
    this.#credentials = await AgentCredentials.make(() => this.identity, log);
    this.#doorstep = await Doorstep.open({
      host: this.host,
      ports: portsToTry(network.port, file.memory.nodePort, NODE_PORT),
      credentials: this.#credentials.current,
      trust: this.#trust,
      peers: this.#makePeerService(),
      join: (request, address) => this.#gatekeeper.admit(request, address),
      log,
    });
    this.#gossip = await this.#startGossip();
    this.#coordinates = this.#makeCoordinates(this.#gossip);
    const { nodePort, gossipPort } = this;
    // A node whose disk is full is to be there for others all the same.
    if (file.memory.nodePort !== nodePort || file.memory.gossipPort !== gossipPort) file.note({ nodePort, gossipPort });
    this.#published = new Published(this.#gossip, node, this.presences, log);
    this.#renewal = new NodeRenewal({
      current: () => this.#standing,
      isDemoted: (root) => this.#trust.roots.list.isRoot(root) && !this.#trust.roots.list.isHolder(root),
      authorities: () => this.holders.others().map(({ id }) => this.neighbours.agentOf(id)),
      adopt: (identity) => this.#adopt(identity),
      log,
    });
    void this.#renewal.check();
    this.holders.reviewSoon();
    this.#tethers = this.#makeTethers();
    this.#upkeep = new Upkeep({
      network,
      addresses: () => this.#addresses,
      onAddresses: (addresses) => this.#move(addresses),
      onClockJump: () => canRecertify(this.#standing, Date.now()) ? this.options.onOutlived(this) : this.#certifyAnew(),
      refresh: () => this.#published.refresh(),
      log,
    });
    log(
      `the network is on: node ${shortId(nodeId)} of cluster ${shortId(clusterId)}, ports ${this.nodePort} ` +
        `(QUIC and TLS) and ${this.gossipPort} (gossip)`,
    );
  }

  #startGossip(): Promise<GossipNode> {
    const { settings, version, file, tokens, changes, log } = this.options;
    return startGossip({
      identity: this.identity,
      holders: this.holders,
      addresses: this.#addresses,
      nodePort: this.nodePort,
      settings,
      version,
      revocations: this.#revocations,
      file,
      tokens,
      peers: this.#peers,
      changes,
      onMember: (member) => this.#onMember(member),
      onRevoked: (node) => this.#onRevoked(node),
      onRecord: (record) => this.options.node.fleet?.onRecord(record),
      coordinates: {
        onRoundTrip: (node, rttMs, sample) => {
          this.#transports.onPing(node, rttMs);
          this.#coordinates?.onRoundTrip(node, rttMs, sample);
        },
        onUnanswered: (node) => this.#transports.onPing(node, undefined),
        onCoordinate: (statement) => this.#coordinates?.onCoordinate(statement),
      },
      contacts: file.memory.contacts.length > 0 ? file.memory.contacts : this.#known.contacts(),
      hints: () => this.hints,
      log,
    });
  }

  /** The gossip. Throws UNAVAILABLE before there is any: the port answers a little earlier. */
  #begun(): GossipNode {
    if (this.#gossip !== undefined) return this.#gossip;
    throw new CellError("UNAVAILABLE", "the network of this node is being turned on. Try again.", {
      retryable: true,
      data: { started: false },
    });
  }

  #makeCoordinates(gossip: GossipNode): CoordinateKeeper {
    const { coordinateFile, changes, log } = this.options;
    return new CoordinateKeeper({
      gossip,
      path: coordinateFile,
      sign: (bytes) => this.identity.sign(bytes),
      fetch: async (node) => await this.neighbours.agentOf(node).coordinates(),
      onEstimate: (node) => changes.notifyEach(gossip.catalog.servicesOf(node)),
      log,
    });
  }

  /** This node with its key as a holder. */
  get #standing(): StoredIdentity {
    return { node: this.identity, authority: this.holders.own };
  }

  #makeHolders(): Holders {
    const { holding, file, tokens, changes, log } = this.options;
    return new Holders({
      holding,
      tokens,
      revocations: this.#revocations,
      neighbours: this.neighbours,
      known: this.#known,
      stored: () => this.#stored,
      gossip: () => this.#gossip,
      onOusted: (node) => this.#shutOut(node, "has its certificate from a holder that was demoted"),
      onChange: () => {
        this.renewed.notify();
        changes.ring();
        void this.#renewal?.check();
      },
      onRevocations: () => file.note({ revocations: Buffer.from(this.#revocations.encode()).toString("base64") }),
      log,
    });
  }

  #makeGatekeeper(): Gatekeeper {
    const { tokens, settings, log } = this.options;
    return new Gatekeeper({
      authority: () => this.holders.own,
      hasSeveralRoots: () => !this.holders.book.list.isEmpty,
      tokens,
      wrongTokens: new WrongTokens(log),
      isRevoked: (node) => this.#revocations.has(node),
      nameOf: (node) => this.neighbours.nameOf(node),
      holderOf: (name) => this.neighbours.holderOf(name),
      gossipKeys: () => this.#begun().keys(),
      contacts: () => this.#begun().contacts(CONTACTS_MAX),
      managers: settings.network.managers,
      log,
    });
  }

  #makeTethers(): Tethers {
    const { nodeId, clusterId } = this.identity;
    return new Tethers({
      self: nodeId,
      members: () => this.#begun().members(),
      agentOf: (node) => this.neighbours.agentOf(node),
      peerOf: (node) => agentPeer(clusterId, node, this.neighbours.nameOf(node)),
      accept: (link) => this.#doorstep.accept(link),
      drop: (node, why) => this.#peers.drop(node, why),
      onBehindRouter: (isBehindRouter) => this.#begun().describe({ isBehindRouter }),
      log: this.options.log,
    });
  }

  #makeSchemas(): SpeciesSchemas {
    return new SpeciesSchemas({
      deployed: (species) => this.options.node.schemaOf(species),
      servedHere: (species) => this.presences.all().find((one) => one.species === species)?.service,
      holdersOf: (species) => this.neighbours.holdersOf(species),
      ask: (node, species) => this.neighbours.agentOf(node).speciesSchema(species),
    });
  }

  #makePeerService(): PeerService {
    return new PeerService({
      node: this.options.node,
      presences: this.presences,
      cluster: this.identity.clusterId,
      instanceHost: this.instanceHost,
      peers: this.#peers,
      holders: this.holders,
      nodePort: () => this.nodePort,
      isBehindRouter: (caller, host) => isBehindRouter(this.#begun().member(caller), host),
      exchange: (request, caller) => this.#begun().answerExchange(request, caller),
      speciesSchema: (species) => this.schemas.own(species),
      coordinates: () => this.#coordinates?.statements() ?? [],
      renew: (request, caller) => this.#gatekeeper.renew(request, caller),
      isManager: (caller) => this.#gatekeeper.isManager(caller),
      nameOf: (caller) => this.neighbours.nameOf(caller),
    });
  }

  #adopt(identity: AdoptedIdentity): void {
    this.#stored = this.options.adopt(identity);
    this.#begun().describe({}, this.identity);
    this.#certifyAnew();
  }

  #certifyAnew(): void {
    void this.#credentials.renew();
    this.renewed.notify();
    void this.#renewal.check();
  }

  /** Resolves when this machine has a network address, or after a while: an interface may be coming up. */
  async untilSomewhere(): Promise<void> {
    const { settings: { network } } = this.options;
    if (!ANY_HOSTS.has(network.host)) return;
    for (let waitedMs = 0; isNowhere(this.#addresses) && waitedMs < ADDRESS_MS_MAX; waitedMs += ADDRESS_LOOK_MS) {
      await Bun.sleep(ADDRESS_LOOK_MS);
      const found = ownAddresses(network);
      if (!isNowhere(found)) this.#move(found);
    }
  }

  #move(addresses: string[]): void {
    this.#addresses = addresses;
    this.#begun().describe({ addresses });
  }

  /**
   * What waits for a node that has gone, or that is somewhere else, need not wait until its connection is silent for long. Who
   * follows what it does not have is left alone: in a large cluster that is nearly everybody, and members change all the time.
   */
  #onMember(member: ClusterMember): void {
    const { id, state, isSelf, record } = member;
    const { changes } = this.options;
    if (this.#gossip === undefined) changes.ring();
    else changes.notifyEach(this.#gossip.catalog.servicesOf(id));
    this.#tethers?.lookSoon();
    if (isSelf) return;
    this.#coordinates?.onMember(member);
    this.#known.see(memberOf(member, 0), record.knowsRoots);
    if (state !== "failed" && state !== "left") return this.#peers.dropMoved(id);
    this.#peers.drop(id, gone(record.name, state));
    this.#transports.forget(id);
  }

  /** Another transport has become the faster one to a node. */
  #onTransport(node: string): void {
    this.#peers.renew(node);
    this.options.changes.notifyEach(this.#gossip?.catalog.servicesOf(node) ?? []);
  }

  #whereabouts(node: string): string | undefined {
    const record = this.#gossip?.member(node)?.record;
    if (record === undefined) return undefined;
    const { addresses, nodePort, tlsPort, startedAtMs } = record;
    return JSON.stringify([addresses, nodePort, tlsPort, startedAtMs]);
  }

  #onRevoked(node: string): void {
    this.#shutOut(node, "was removed from the cluster");
    this.holders.reviewSoon();
    if (node === this.identity.nodeId) this.options.onRemoved(this);
  }

  #shutOut(node: string, why: string): void {
    const { log, changes } = this.options;
    const error = new CellError("UNAUTHENTICATED", `node ${shortId(node)} ${why}`);
    log(error.message);
    closeQuicLinksOf(node);
    this.#links.closeWhere((peer) => peer.node === node, error);
    this.#doorstep?.closeConnectionsOf(node, error);
    this.#peers.drop(node, error);
    this.#known.forget(node);
    this.#transports.forget(node);
    this.#coordinates?.forget(node);
    this.renewed.notify();
    changes.ring();
  }
}

function gone(name: string, state: "failed" | "left"): CellError {
  const why = state === "failed" ? "has failed: it does not answer the others any more" : "has left the cluster";
  return new CellError("UNAVAILABLE", `node ${name} ${why}`, { retryable: true });
}
