import { CellError, DeadlineTimer, formatAddress, isSlowPath, SECOND } from "../../base/mod.ts";
import type { NodeId, NodeIdentity } from "../../net/identity/mod.ts";
import { encodePayload } from "./broadcast_payload.ts";
import type { Catalog, OwnEntry } from "./catalog/mod.ts";
import type { ClockSkew } from "./clock_skew_warning.ts";
import { COPIED_KEY_TOLD_MS, type CopiedNodeKey } from "./node_record/copied_key_warning.ts";
import { AbsentMemberDialer } from "./bootstrap/absent_member_dialer.ts";
import { contactOf, formatContact } from "./bootstrap/contact_address.ts";
import { REMEMBERED_MAX } from "./bootstrap/contact_list.ts";
import type { MembershipStats } from "./membership/mod.ts";
import { type MulticastOptions, validateMulticast } from "./lan_discovery/mod.ts";
import { Exchanger } from "./push_pull/exchanger.ts";
import { type ClusterMember, type GossipOptions, validateGossip, type ValidGossipOptions } from "./gossip_options.ts";
import { GossipState } from "./gossip_state.ts";
import { type HelloAction, HelloHandler, isChosenToConnect } from "./bootstrap/hello_handler.ts";
import { DatagramDispatcher } from "./datagram_dispatcher.ts";
import { encodeKeys } from "./keys/key_rotation_policy.ts";
import { SeedDialer } from "./bootstrap/seed_dialer.ts";
import { LanDiscovery } from "./bootstrap/lan_discovery.ts";
import type { NodeFacts } from "./node_record/node_record.ts";
import { DnsResolver } from "./transport/dns_resolver.ts";
import { DatagramKind, type Refusal } from "./encryption/mod.ts";
import { parseAddress, type SocketAddress } from "./transport/socket_address.ts";
import { StreamClient } from "./push_pull/stream_client.ts";
import { type StreamTarget, targetOf } from "./push_pull/stream_target.ts";
import { UdpSocket } from "./transport/udp_socket.ts";
import { encodeHello } from "./bootstrap/hello_payload.ts";

/** The maximum time that `leave` spends announcing this node's departure. */
const LEAVE_MS_MAX = 3 * SECOND;

/** Runs the gossip protocol for this node. It drives the rest of this module from one UDP socket and one timer. */
export class GossipNode {
  readonly #state: GossipState;
  readonly #dispatcher: DatagramDispatcher;
  readonly #exchanger: Exchanger;
  readonly #calls: StreamClient;
  readonly #helloHandler: HelloHandler;
  readonly #seedDialer: SeedDialer;
  readonly #absentDialer: AbsentMemberDialer;
  readonly #timer: DeadlineTimer;
  #lan: LanDiscovery | undefined;
  #isStopped = false;
  #isNoting = false;
  #left: PromiseWithResolvers<void> | undefined;
  #leaveUntilMs = Infinity;

  private constructor(
    private readonly options: ValidGossipOptions,
    private readonly socket: UdpSocket,
    resolver: DnsResolver,
  ) {
    const { clocks, random, seeds, remembered } = options;
    const exchange = (target: StreamTarget) => this.#calls.exchange(target);
    this.#timer = new DeadlineTimer(clocks.steadyMs, () => this.#tick());
    this.#state = new GossipState(options, socket.port, {
      send: (to, packet) => this.#send(to, DatagramKind.MEMBERSHIP, packet),
      exchange,
      probe: (id, target, timeoutMs) => this.#probe(id, target, timeoutMs),
      onChanged: () => this.#noteMembers(),
    });
    this.#exchanger = new Exchanger(this.#state, clocks.steadyMs());
    const schedule = () => this.#schedule();
    this.#calls = new StreamClient(this.#exchanger, options.streams, clocks, this.#state.limitedLog, schedule);
    this.#helloHandler = new HelloHandler(
      (record) => this.#state.isKnown(record),
      random,
      () => this.#state.description.facts.isBehindRouter === true,
    );
    this.#dispatcher = new DatagramDispatcher(this.#state, clocks, {
      onHello: (heard) => this.#helloHandler.hear(heard, this.#state.membership.live, clocks.steadyMs()),
      exchange,
      tellRevoked: (revocation, to) => this.#send(to, DatagramKind.REVOCATION, revocation),
      tellRemapped: (to) => this.#send(to, DatagramKind.REMAPPED, new Uint8Array(0)),
      onRemapped: (sender) => options.events.onRemapped?.(sender),
      introduce: (to) => this.#sayHello(to, false),
    });
    const dialerDeps = {
      isAlone: () => this.#isAlone,
      hasKey: () => !this.#state.keyring.ring.isEmpty,
      isMemberAt: (address: string) => this.#isMemberAt(address),
      sayHello: (to: SocketAddress) => this.#sayHello(to, true),
      exchange,
      search: (target: StreamTarget) => this.#calls.search(target),
      isMemberAbsent: () => options.absent().length > 0,
      random,
      steadyMs: clocks.steadyMs,
    };
    this.#seedDialer = new SeedDialer(dialerDeps, resolver, seeds, remembered);
    this.#absentDialer = new AbsentMemberDialer({
      ...dialerDeps,
      absent: () => options.absent(),
      live: () => this.live,
    });
  }

  /**
   * Begins to gossip. Throws INVALID_ARGUMENT for a wrong port or group, UNAVAILABLE when the port cannot be listened
   * at.
   */
  static async start(given: GossipOptions): Promise<GossipNode> {
    const options = validateGossip(given);
    const multicast = options.multicast === false ? undefined : validateMulticast(options.multicast);
    const resolver = new DnsResolver(options.clocks.steadyMs);
    let node: GossipNode | undefined;
    // Drop datagrams that arrive before the node is constructed.
    const onDatagram = (datagram: Uint8Array, from: string) => {
      if (node !== undefined) node.#onDatagram(datagram, from);
    };
    const socket = await UdpSocket.open({
      host: options.host,
      port: options.port,
      publicHost: options.facts.addresses[0],
      onDatagram,
      resolver,
    });
    socket.unref();
    try {
      node = new GossipNode(options, socket, resolver);
      if (multicast !== undefined) node.#lan = await node.#openLan(multicast);
      node.#tick();
      return node;
    } catch (error) {
      node?.stop();
      socket.close();
      throw error;
    }
  }

  get id(): NodeId {
    return this.#state.self;
  }

  /** The UDP port for gossip. */
  get port(): number {
    return this.socket.port;
  }

  /** A read-only view of the service instances on all live nodes. */
  get catalog(): Pick<Catalog, "services" | "servicesOf" | "entries" | "all"> {
    return this.#state.catalog;
  }

  /** All members that are remembered, this node first, failed and left ones too. */
  members(): ClusterMember[] {
    return this.#state.members();
  }

  member(id: NodeId): ClusterMember | undefined {
    return this.#state.member(id);
  }

  /** A node whose clock is so skewed that it and this node currently ignore each other; undefined if there is none. */
  get clockSkew(): ClockSkew | undefined {
    const { wallMs, steadyMs } = this.options.clocks;
    return this.#state.skews.current(wallMs(), steadyMs(), this.#isAlone);
  }

  /** A node recently heard from two addresses at once, which suggests a copied key; undefined if there is none. */
  get copiedKey(): CopiedNodeKey | undefined {
    const last = this.#state.copiedKey;
    return last !== undefined && this.options.clocks.steadyMs() - last.atMs <= COPIED_KEY_TOLD_MS ? last : undefined;
  }

  /** Returns up to `max` gossip addresses of live members, this node first, for a joining node. */
  contacts(max: number): string[] {
    return [contactOf(this.#state.description.facts), ...this.#state.liveContacts(max)].slice(0, max).map(
      formatContact,
    );
  }

  /** Stops looking for a node that was removed, at the HOST:NODEPORT that it had. */
  forgetContact(address: string): void {
    const { contactList } = this.#seedDialer;
    contactList.forget(address);
    this.options.events.onContacts?.(contactList.remembered());
  }

  /** The cluster's keys, for a node that joins over an authenticated stream. */
  keys(): Uint8Array {
    return encodeKeys(this.#state.keys());
  }

  /** See `Membership.healthScore`. */
  get healthScore(): number {
    return this.#state.membership.healthScore;
  }

  stats(): { membership: MembershipStats; refusals: Readonly<Record<Refusal, number>>; exchanges: number } {
    return {
      membership: this.#state.membership.stats,
      refusals: this.#state.seal.refusals,
      exchanges: this.#calls.exchanges,
    };
  }

  /** Publishes an instance of this node, or what has changed of it. Throws INVALID_ARGUMENT, RESOURCE_EXHAUSTED. */
  publish(entry: OwnEntry): void {
    this.#state.publish(entry);
    this.#schedule();
  }

  /** Removes an instance of this node from the catalog. */
  withdraw(service: string, instance: string): void {
    this.#state.withdraw(service, instance);
    this.#schedule();
  }

  /** The number of members that are alive or suspect, including this node. */
  get live(): number {
    return this.#state.membership.live;
  }

  /** See `Membership.suspect`. */
  suspect(node: NodeId): void {
    if (this.#isStopped) return;
    this.#state.apply(this.#state.membership.suspect(node, this.options.clocks.steadyMs()));
    this.#schedule();
  }

  /** See `Membership.failSuspect`. */
  failSuspect(node: NodeId): void {
    if (this.#isStopped) return;
    this.#state.apply(this.#state.membership.failSuspect(node, this.options.clocks.steadyMs()));
    this.#schedule();
  }

  /** See `MemberDistances.of`. */
  rttOf(node: NodeId): number | undefined {
    return this.#state.membership.distances.of(node);
  }

  /** See `MemberDistances.farthestMs`. */
  get farthestRttMs(): number {
    return this.#state.membership.distances.farthestMs;
  }

  /** Takes the round trip that a handshake has measured. It replaces the earlier ones unless the node is alive. */
  measured(node: NodeId, rttMs: number): void {
    this.#state.measured(node, rttMs);
  }

  /** Sends a member an extra ping, outside the probe schedule. The answer is reported to `onRoundTrip`. */
  ping(node: NodeId): void {
    this.#state.ping(node);
    this.#schedule();
  }

  /**
   * Sends a hello to a member. If its agent has restarted, the answer reveals that, and the two nodes exchange their
   * state.
   */
  greet(node: NodeId): void {
    const to = parseAddress(this.#state.routes.resolve(node) ?? "");
    if (to !== undefined) this.#sayHello(to, true);
  }

  /** Starts a state exchange with whichever member has this address. It works without a common gossip key. */
  dial(host: string, nodePort: number): void {
    this.#calls.search({ node: undefined, hosts: [host], nodePort, tlsPort: nodePort });
  }

  /** Sends these bytes with every answer to a ping from now on. */
  answerPingsWith(sample: Uint8Array): void {
    this.#state.membership.answerPingsWith(encodePayload("sample", sample));
  }

  /** Broadcasts a node's coordinate, in the place of an earlier one that still waits. */
  tellCoordinate(node: NodeId, statement: Uint8Array): void {
    this.#state.broadcast(`coordinate ${node}`, encodePayload("coordinate", statement), true);
    this.#schedule();
  }

  /** Broadcasts a signed record of the service scheduler, replacing any queued broadcast with the same key. */
  tellRecord(key: string, record: Uint8Array): void {
    this.#state.broadcast(`record ${key}`, encodePayload("record", record), true);
    this.#schedule();
  }

  /** Whether a member, or this node, has signed these bytes with its node key. */
  isSignedBy(node: NodeId, bytes: Uint8Array, signature: Uint8Array): boolean {
    return this.#state.isSignedBy(node, bytes, signature);
  }

  /** Updates this node's record, such as its addresses or certificate. Throws INVALID_ARGUMENT. */
  describe(facts: Partial<Omit<NodeFacts, "gossipPort">>, identity?: NodeIdentity): void {
    this.#state.describe(facts, identity);
    // Rejoin the multicast group on interfaces whose address has changed.
    if (facts.addresses !== undefined) this.#lan?.hurry();
    this.#schedule();
  }

  /**
   * Removes a node from the cluster with a signed revocation (`Authority.revoke`). All members forget the node, and the
   * gossip key is rotated. Throws INVALID_ARGUMENT or RESOURCE_EXHAUSTED.
   */
  revoke(revocation: Uint8Array): void {
    this.#state.revoke(revocation);
    this.#schedule();
  }

  /**
   * Applies revocations as if they came from another node: they are forwarded, but the key is not rotated immediately.
   */
  takeRevocations(revocations: Uint8Array): void {
    this.#state.takeRevocations(revocations);
    this.#schedule();
  }

  /**
   * Forgets a node that is no longer trusted: the authority that certified it was demoted, and the demotion does not
   * list it as a member. Other nodes do the same when they receive the demotion.
   */
  evict(node: NodeId): void {
    this.#state.evict(node);
    this.#schedule();
  }

  /**
   * Answers a request of the node `caller`, which came over an authenticated stream. Throws INVALID_ARGUMENT,
   * RESOURCE_EXHAUSTED, and UNAVAILABLE after `stop`.
   */
  answerExchange(request: Uint8Array, caller: NodeId): Uint8Array {
    if (this.#isStopped) throw new CellError("UNAVAILABLE", "exchanging gossip state: this node has left the cluster");
    const answer = this.#exchanger.answer(request, caller, this.options.clocks.steadyMs());
    this.#schedule();
    return answer;
  }

  /** Says goodbye to the others, then stops. Resolves when enough of them heard it, after 3 seconds at the latest. */
  async leave(): Promise<void> {
    if (this.#isStopped) return;
    if (this.#left === undefined) {
      this.#left = Promise.withResolvers();
      this.#leaveUntilMs = this.options.clocks.steadyMs() + LEAVE_MS_MAX;
      this.#state.apply(this.#state.membership.leave(this.options.clocks.steadyMs()));
      this.#tick();
    }
    await this.#left.promise;
  }

  /** Stops immediately and frees all resources. Without a goodbye, other nodes see this node as failed. */
  stop(): void {
    if (this.#isStopped) return;
    this.#isStopped = true;
    this.#timer.stop();
    this.#calls.stop();
    this.#state.catalogChanges.stop();
    this.#seedDialer.stop();
    this.#lan?.close();
    this.socket.close();
    this.#left?.resolve();
  }

  async #openLan(multicast: MulticastOptions): Promise<LanDiscovery> {
    const { clocks, random, events, joinAddresses, seekKeys } = this.options;
    return await LanDiscovery.open({
      multicast,
      seekKeys,
      addresses: joinAddresses,
      onDatagram: (datagram, from) => {
        const isOurs = this.#dispatcher.onMulticast(datagram, from);
        this.#schedule();
        return isOurs;
      },
      onProblem: (problem) =>
        events.log(
          `nodes on the local network are not discovered automatically: ${problem}. Give seeds; all else works.`,
        ),
      random,
      nowMs: clocks.steadyMs,
    });
  }

  #onDatagram(datagram: Uint8Array, from: string): void {
    if (this.#isStopped) return;
    this.#dispatcher.onDatagram(datagram, from);
    this.#schedule();
  }

  #sayHello({ host, port }: SocketAddress, wantsAnswer: boolean): void {
    this.#send(formatAddress(host, port), DatagramKind.HELLO, this.#hello(wantsAnswer));
  }

  #hello(wantsAnswer: boolean): Uint8Array {
    return encodeHello({ wantsAnswer, record: this.#state.description.record });
  }

  /** Encrypts and sends a datagram. Sends nothing while the node has no cluster key. */
  #send(to: string, kind: DatagramKind, payload: Uint8Array): void {
    const datagram = this.#state.seal.seal(kind, payload, this.options.clocks.wallMs());
    if (datagram !== undefined) this.socket.send(to, datagram);
  }

  #actOnHello({ kind, heard }: HelloAction): void {
    const { record, from, isMulticast } = heard;
    if (kind === "connect") {
      if (!isChosenToConnect(heard, this.live, this.options.random())) return;
      const target = targetOf(record, from.host);
      this.options.events.onHello?.(target);
      return this.#calls.exchange(target);
    }
    // A multicast hello comes from a send-only socket, so answer to the gossip port from the record.
    this.#sayHello(isMulticast ? { host: from.host, port: record.gossipPort } : from, false);
  }

  #probe(id: NodeId, target: StreamTarget, timeoutMs: number): void {
    const { clocks } = this.options;
    const startedAtMs = clocks.steadyMs();
    this.#calls.probe(target, timeoutMs, (isReached) => {
      // A fast answer proves that the member is near, also if no ping reaches it.
      const tookMs = clocks.steadyMs() - startedAtMs;
      if (isReached && !isSlowPath(tookMs)) this.#state.measured(id, tookMs);
      this.#state.membership.onProbeStream(id, isReached, clocks.steadyMs());
      this.#schedule();
    });
  }

  /** Runs the gossip work that is due, and sets the timer for the next tick. */
  #tick(): void {
    const steadyMs = this.options.clocks.steadyMs();
    this.#state.tick();
    // An event handler may have stopped this node during the tick.
    if (this.#isStopped) return;
    if (this.#left !== undefined) {
      if (steadyMs >= this.#leavesAtMs) return this.stop();
    } else {
      for (const action of this.#helloHandler.take(steadyMs)) this.#actOnHello(action);
      if (this.#lan !== undefined && steadyMs >= this.#lan.nextHelloAtMs) {
        const hello = this.#state.seal.seal(DatagramKind.HELLO, this.#hello(true), this.options.clocks.wallMs());
        this.#lan.sayHello(hello, this.#isAlone);
      }
      if (steadyMs >= this.#seedDialer.nextAtMs) this.#seedDialer.dialAll();
      if (steadyMs >= this.#absentDialer.nextAtMs) this.#absentDialer.tick(steadyMs);
    }
    this.#schedule();
  }

  #schedule(): void {
    const dialAtMs = Math.min(this.#seedDialer.nextAtMs, this.#absentDialer.nextAtMs);
    const others = this.#left === undefined
      ? Math.min(this.#helloHandler.nextAtMs, this.#lan?.nextHelloAtMs ?? Infinity, dialAtMs)
      : this.#leavesAtMs;
    this.#timer.setFor(Math.min(this.#state.nextAtMs, others));
  }

  /**
   * When a leaving node stops: as soon as its goodbye has been sent often enough, or at the timeout. It also waits for
   * running exchanges, whose peers may already know this node and get the goodbye afterwards.
   */
  get #leavesAtMs(): number {
    return this.#state.membership.hasLeft && !this.#calls.isExchanging ? -Infinity : this.#leaveUntilMs;
  }

  get #isAlone(): boolean {
    return this.#state.membership.live <= 1;
  }

  #isMemberAt(address: string): boolean {
    const id = this.#state.routes.memberAt(address);
    if (id !== undefined) return this.#state.membership.member(id)?.state === "alive";
    const { addresses, gossipPort } = this.#state.description.facts;
    return addresses.some((host) => formatAddress(host, gossipPort) === address);
  }

  /** Schedules one `#rememberMembers` for a burst of membership changes. */
  #noteMembers(): void {
    if (this.#isNoting) return;
    this.#isNoting = true;
    queueMicrotask(() => {
      this.#isNoting = false;
      if (!this.#isStopped) this.#rememberMembers();
    });
  }

  #rememberMembers(): void {
    const { contactList } = this.#seedDialer;
    const isCurrent = contactList.isFullOf((address) => this.#isMemberAt(address));
    if (!isCurrent && contactList.meet(this.#state.liveContacts(REMEMBERED_MAX))) {
      this.options.events.onContacts?.(contactList.remembered());
    }
    this.#absentDialer.onMembersChanged(this.options.clocks.steadyMs());
    if (this.#isAlone) {
      this.#seedDialer.hurry();
      this.#lan?.hurry();
    }
    this.#schedule();
  }
}
