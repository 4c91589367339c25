import { ByteReader, formatAddress, isSlowPath, SECOND } from "../../base/mod.ts";
import {
  type NodeId,
  type NodeIdentity,
  REVOCATION_BYTES,
  shortId,
  verifyNodeSignature,
} from "../../net/identity/mod.ts";
import { encodePayload, keyPayload, readPayload } from "./broadcast_payload.ts";
import { Catalog, hasMore, type Item, type OwnEntry } from "./catalog/mod.ts";
import { ClockSkewWarning } from "./clock_skew_warning.ts";
import { KeyManager } from "./keys/key_manager.ts";
import { type Contact, contactOf } from "./bootstrap/contact_address.ts";
import { Cooldown } from "./per_key_cooldown.ts";
import type { CopiedNodeKey } from "./node_record/copied_key_warning.ts";
import { type Change, type Effect, isLive, Membership, type MemberView, type RecordFacts } from "./membership/mod.ts";
import type { ExchangeState } from "./push_pull/exchanger.ts";
import type { ClusterMember, ValidGossipOptions } from "./gossip_options.ts";
import { decodeKeys } from "./keys/key_rotation_policy.ts";
import { decodeRecord, type NodeFacts, type NodeRecord } from "./node_record/node_record.ts";
import { RateLimitedLog } from "./rate_limited_log.ts";
import { NodeRecordVerifier } from "./node_record/node_record_verifier.ts";
import { RouteTable } from "./transport/member_route_table.ts";
import { type ClusterKey, DatagramSeal, PAYLOAD_BYTES_MAX } from "./encryption/mod.ts";
import { LocalNodeRecord } from "./node_record/local_node_record.ts";
import { CatalogChangeBatcher } from "./catalog_change_batcher.ts";
import { RevocationHandler } from "./keys/revocation_handler.ts";
import { type StreamTarget, targetOf } from "./push_pull/stream_target.ts";

/** The minimum interval between notices to a node that is considered gone but still sends packets. */
const TELL_GONE_MS = 1 * SECOND;
const TOLD_GONE_KEPT_MAX = 256;
/** The interval between checks of members' NAT mappings, while there are any. */
const MAPPINGS_CHECK_MS = 5 * SECOND;
/** A missed catalog entry is repaired only after a minute or so. With this many instances, callers have others. */
const RING_INSTANCES_MIN = 5;

/** The I/O operations that `GossipState` needs. */
export interface GossipDriver {
  /** Encrypts a membership packet and sends it to an address. */
  send(to: string, packet: Uint8Array): void;
  /** Starts a full state exchange with `target`. */
  exchange(target: StreamTarget): void;
  /** Probes a member over a stream, and reports the result to `Membership.onProbeStream`. */
  probe(id: NodeId, target: StreamTarget, timeoutMs: number): void;
  /** Called when the membership changes. */
  onChanged(): void;
}

/**
 * A node's whole gossip state. It connects the membership, catalog, keys, revocations and node records, which each have
 * their own file or module. Does no I/O except through `GossipDriver`, `events` and the clocks.
 */
export class GossipState implements ExchangeState {
  readonly self: NodeId;
  readonly membership: Membership;
  readonly catalog: Catalog;
  readonly keyring: KeyManager;
  readonly seal: DatagramSeal;
  readonly verifier: NodeRecordVerifier;
  readonly description: LocalNodeRecord;
  readonly routes = new RouteTable();
  readonly skews = new ClockSkewWarning();
  readonly limitedLog: RateLimitedLog;
  /** The most recently detected case of two machines that use the same node key. */
  copiedKey: CopiedNodeKey | undefined;
  /** The sender of the packet that is being processed. */
  #sender: NodeId | undefined;
  /** The coordinate sample in the packet that is being processed. */
  #sample: Uint8Array | undefined;
  #mappingsAtMs = 0;
  #distancesRevision = 0;
  readonly catalogChanges: CatalogChangeBatcher;
  readonly #toldGone = new Cooldown(TELL_GONE_MS, TOLD_GONE_KEPT_MAX);
  readonly #revocationHandler: RevocationHandler;

  constructor(private readonly options: ValidGossipOptions, gossipPort: number, private readonly driver: GossipDriver) {
    const { identity, revocations, events, random, keyRing } = options;
    const [wallMs, steadyMs] = this.#now();
    this.catalogChanges = new CatalogChangeBatcher((service) => events.onCatalog?.(service));
    this.self = identity.nodeId;
    this.description = new LocalNodeRecord(identity, { ...options.facts, gossipPort });
    this.limitedLog = new RateLimitedLog((line) => events.log(line));
    const roots = options.roots ?? identity.trust.roots;
    this.verifier = new NodeRecordVerifier({ ...identity.trust, roots, isRevoked: (node) => revocations.has(node) });
    const keys = {
      kept: decodeKeys(options.keys),
      waits: options.waitsForKeys,
      keyRing,
      random,
      announce: (key: ClusterKey) => this.broadcast("key", keyPayload(key)),
      onKeys: (bytes: Uint8Array) => events.onKeys?.(bytes),
    };
    this.keyring = new KeyManager(keys, wallMs, steadyMs);
    const revocationDeps = {
      forget: (node: NodeId) => this.#shutOut(node),
      broadcast: (key: string, payload: Uint8Array) => this.broadcast(key, payload),
    };
    this.#revocationHandler = new RevocationHandler(
      revocations,
      this.keyring,
      events,
      revocationDeps,
      wallMs,
    );
    this.seal = new DatagramSeal(this.self, this.keyring.ring, wallMs);
    this.membership = new Membership(
      { id: this.self, record: (incarnation) => this.description.sign(incarnation) },
      { ...options.membership, packetBytesMax: PAYLOAD_BYTES_MAX },
      random,
      (id, incarnation, record) => this.#readRecord(id, incarnation, record),
      steadyMs,
      Math.floor(wallMs / 1000),
    );
    this.catalog = new Catalog({
      self: this.self,
      sign: (bytes) => this.description.identity.sign(bytes),
      verify: (node, bytes, signature) => this.isSignedBy(node, bytes, signature),
      firstVersion: wallMs,
      options: options.catalog,
      onChange: (service) => this.catalogChanges.note(service),
    });
  }

  /** When `tick` should next be called, by the monotonic clock. */
  get nextAtMs(): number {
    const [wallMs, steadyMs] = this.#now();
    const catalogAtMs = steadyMs + Math.max(this.catalog.nextAtMs - wallMs, 0);
    const mappingsAtMs = this.routes.hasMappings ? this.#mappingsAtMs : Infinity;
    return Math.min(this.membership.nextAtMs, catalogAtMs, this.keyring.checkAtMs, mappingsAtMs);
  }

  /** Does what is due. */
  tick(): void {
    const [wallMs, steadyMs] = this.#now();
    this.membership.distances.tick(steadyMs);
    this.apply(this.membership.tick(steadyMs));
    this.#tell(this.catalog.tick(wallMs));
    for (const { message } of this.catalog.takeReports()) this.options.events.log(message);
    if (steadyMs >= this.keyring.checkAtMs) this.#checkKeys(wallMs, steadyMs);
    if (steadyMs >= this.#mappingsAtMs) this.#refreshMappings(steadyMs);
  }

  /** Processes a decrypted membership packet from `sender`. */
  receive(sender: NodeId, from: string, packet: Uint8Array): void {
    this.#sender = sender;
    this.apply(this.membership.receive(from, packet, this.options.clocks.steadyMs()));
    this.#sender = this.#sample = undefined;
    const member = this.membership.member(sender);
    const { steadyMs } = this.options.clocks;
    if (member === undefined || isLive(member) || !this.#toldGone.pass(sender, steadyMs())) return;
    this.apply(this.membership.hasSpoken(sender, from, steadyMs()));
  }

  /** Publishes an instance of this node. Throws as `Catalog.put` does. */
  publish(entry: OwnEntry): void {
    this.#tell(this.catalog.put(entry, this.options.clocks.wallMs()));
  }

  withdraw(service: string, instance: string): void {
    this.#tell(this.catalog.remove(service, instance, this.options.clocks.wallMs()));
  }

  /** Updates and announces this node's record. Throws INVALID_ARGUMENT for facts that other nodes would reject. */
  describe(facts: Partial<NodeFacts>, identity?: NodeIdentity): void {
    this.description.change(facts, identity);
    this.apply(this.membership.updateSelf(this.options.clocks.steadyMs()));
  }

  ping(node: NodeId): void {
    this.apply(this.membership.touch(node, this.options.clocks.steadyMs()));
  }

  /** See `GossipNode.measured`. */
  measured(node: NodeId, rttMs: number): void {
    if (this.membership.member(node)?.state !== "alive") this.membership.distances.outdate(node);
    this.membership.distances.note(node, rttMs);
    this.#reportDistances();
  }

  /** Removes a node with a revocation issued on this node. Throws INVALID_ARGUMENT or RESOURCE_EXHAUSTED. */
  revoke(bytes: Uint8Array): void {
    this.#revocationHandler.revoke(bytes, this.options.clocks.wallMs());
  }

  /**
   * Forgets a node whose certificate is no longer trusted, and retires the keys that it knows, which causes a rotation.
   */
  evict(node: NodeId): void {
    const [wallMs] = this.#now();
    this.keyring.ring.retire(wallMs, wallMs);
    this.#shutOut(node);
  }

  /** All members that are remembered, this node first. */
  members(): ClusterMember[] {
    return this.membership.members().flatMap((view) => this.#memberOf(view) ?? []);
  }

  member(id: NodeId): ClusterMember | undefined {
    const view = this.membership.member(id);
    return view === undefined ? undefined : this.#memberOf(view);
  }

  /** Returns the contacts of up to `max` most recently met live members, newest last. */
  liveContacts(max: number): Contact[] {
    return this.membership.newestLive(max).reverse().flatMap((id) => {
      const record = this.verifier.of(id);
      return record === undefined ? [] : [contactOf(record)];
    });
  }

  /**
   * Whether the record's node is a live member, and the member list has this record or a later one from the same run of
   * that node's agent.
   */
  isKnown({ nodeId, incarnation, startedAtMs }: NodeRecord): boolean {
    const member = this.membership.member(nodeId);
    if (member === undefined || !isLive(member) || member.incarnation < incarnation) return false;
    // Compare with the member list's copy of the record. The verifier's cache may already hold the record being
    // checked.
    return decodeRecord(new ByteReader(member.record), member.record).facts.startedAtMs === startedAtMs;
  }

  /** Returns the stream address of another node; undefined if its record is unknown. */
  target(id: NodeId): StreamTarget | undefined {
    const record = this.verifier.of(id);
    return record === undefined || id === this.self ? undefined : targetOf(record);
  }

  isSignedBy(node: NodeId, bytes: Uint8Array, signature: Uint8Array): boolean {
    const { publicKey } = this.description.identity;
    if (node === this.self) return verifyNodeSignature(publicKey, bytes, signature);
    return !this.isRevoked(node) && this.verifier.isSignedBy(node, bytes, signature);
  }

  isRevoked(node: NodeId): boolean {
    return this.options.revocations.has(node);
  }

  /** A node's revocation, as the authority signed it. */
  revocationOf(node: NodeId): Uint8Array | undefined {
    return this.options.revocations.bytesOf(node);
  }

  keys(): readonly ClusterKey[] {
    return this.keyring.ring.keys(this.options.clocks.wallMs());
  }

  takeKeys(keys: readonly ClusterKey[]): void {
    this.keyring.take(keys, this.options.clocks.wallMs());
  }

  revocations(): Uint8Array {
    return this.options.revocations.encode();
  }

  takeRevocations(bytes: Uint8Array): void {
    this.#revocationHandler.take(bytes, this.options.clocks.wallMs());
  }

  takeMembership(state: Uint8Array): void {
    this.apply(this.membership.merge(state, this.options.clocks.steadyMs()));
  }

  catalogHasMore(message: Uint8Array): boolean {
    return hasMore(message);
  }

  takeCatalog(message: Uint8Array): void {
    this.#tell(this.catalog.merge(message, this.options.clocks.wallMs()));
  }

  #now(): [wallMs: number, steadyMs: number] {
    const { clocks } = this.options;
    return [clocks.wallMs(), clocks.steadyMs()];
  }

  #readRecord(id: NodeId, incarnation: number, bytes: Uint8Array): RecordFacts | undefined {
    // Always accept this node's own record, even if its certificate has expired.
    if (id === this.self && bytes === this.description.record) return addressOf(this.description.facts);
    const record = this.verifier.read(id, bytes, this.options.clocks.wallMs());
    if (record?.incarnation === incarnation) return addressOf(record);
    const why = () => `the record of node ${shortId(id)} is refused: ${this.verifier.lastRefusal}`;
    if (record === undefined) this.limitedLog.say(`record ${id}`, this.options.clocks.steadyMs(), why);
    return undefined;
  }

  #memberOf({ id, state, sinceMs, incarnation }: MemberView): ClusterMember | undefined {
    const isSelf = id === this.self;
    const record = isSelf ? this.description.at(incarnation) : this.verifier.of(id);
    if (record === undefined) return undefined;
    const isHeardDirectly = isSelf || this.routes.isHeardDirectly(id);
    const mappedAddress = this.routes.mappedAddress(id);
    const forMs = this.options.clocks.steadyMs() - sinceMs;
    const { distances } = this.membership;
    const rttMs = distances.measuredMs(id);
    const path = isSlowPath(rttMs)
      ? { slowRttMs: Math.round(rttMs) }
      : distances.isAwaited(id) && { isUnmeasured: true };
    return { id, state, isSelf, isHeardDirectly, mappedAddress, record, forMs, ...path };
  }

  /** Carries out the effects of an input to `membership`. */
  apply(effects: readonly Effect[]): void {
    for (const effect of effects) this.#do(effect);
    this.#reportDistances();
  }

  #reportDistances(): void {
    const { revision } = this.membership.distances;
    if (revision === this.#distancesRevision) return;
    this.#distancesRevision = revision;
    this.options.events.onDistances?.();
  }

  #do(effect: Effect): void {
    switch (effect.kind) {
      case "send":
        return this.driver.send((effect.member && this.routes.resolve(effect.member)) ?? effect.to, effect.packet);
      case "push_pull":
        return this.#withTarget(effect.with, (target) => this.driver.exchange(target));
      case "probe_stream":
        this.options.events.onUnanswered?.(effect.id);
        return this.#withTarget(effect.id, (target) => this.driver.probe(effect.id, target, effect.timeoutMs));
      case "change":
        return this.#changed(effect.change, effect.member);
      case "broadcast":
        return this.#heard(effect.payload);
      case "round_trip":
        if (effect.id === this.#sender) this.options.events.onRoundTrip?.(effect.id, effect.rttMs, this.#sample);
        return;
      case "conflict":
        // Do not report that two machines share a node key if one of the two addresses is loopback. A machine that
        // boots before its network briefly has only that address.
        if (effect.addresses.filter((address) => address.startsWith("127.")).length === 1) return;
        this.copiedKey = { node: effect.id, addresses: effect.addresses, atMs: this.options.clocks.steadyMs() };
        return this.limitedLog.say(
          `conflict ${effect.id}`,
          this.options.clocks.steadyMs(),
          () =>
            `node ${shortId(effect.id)} is at ${
              effect.addresses.join(" and at ")
            } at once: its key was copied. Stop one of ` +
            "them, and let it join as a node of its own.",
        );
    }
  }

  /** Pings members behind NAT, to keep their routers' mappings alive. */
  #refreshMappings(steadyMs: number): void {
    this.#mappingsAtMs = steadyMs + MAPPINGS_CHECK_MS;
    for (const id of this.routes.sweepMappings(steadyMs)) this.ping(id);
  }

  #withTarget(id: NodeId | undefined, act: (target: StreamTarget) => void): void {
    const target = id === undefined ? undefined : this.target(id);
    if (target !== undefined) act(target);
  }

  #changed(change: Change, view: MemberView): void {
    const { id } = view;
    const isNew = change === "joined" && id !== this.self && isLive(view);
    if (isNew) this.membership.distances.awaitFirst(id, this.options.clocks.steadyMs());
    const member = this.#memberOf(view);
    const record = this.verifier.of(id);
    if (record !== undefined) this.routes.set(id, record.addresses, record.gossipPort);
    if (record?.isBehindRouter && isLive(view)) this.membership.behindRouters.add(id);
    else this.membership.behindRouters.delete(id);
    this.#follow(change, id, isLive(view));
    if (member !== undefined) this.options.events.onMember?.(change, member);
    if (isNew && this.membership.distances.isAwaited(id)) this.ping(id);
    this.driver.onChanged();
  }

  /** Applies a membership change to the rest of the gossip state, such as the catalog. */
  #follow(change: Change, id: NodeId, isMemberLive: boolean): void {
    const [wallMs] = this.#now();
    switch (change) {
      case "joined":
      case "alive_again":
      case "updated":
        return isMemberLive ? this.catalog.nodeJoined(id, wallMs) : undefined;
      case "suspected":
        return this.routes.unanswered(id, this.options.clocks.steadyMs());
      case "failed":
      case "left":
        return this.catalog.nodeFailed(id, wallMs);
      case "removed":
        return this.#forget(id, wallMs);
    }
  }

  #forget(id: NodeId, wallMs: number): void {
    this.catalog.nodeRemoved(id, wallMs);
    this.routes.delete(id);
    this.membership.behindRouters.delete(id);
    this.verifier.forget(id);
  }

  #heard(payload: Uint8Array): void {
    const [wallMs] = this.#now();
    const read = readPayload(payload);
    if (read?.kind === "catalog") this.#tell(this.catalog.receive(read.record, wallMs));
    if (read?.kind === "revocation" && read.bytes.length === REVOCATION_BYTES) this.takeRevocations(read.bytes);
    if (read?.kind === "sample") this.#sample = read.bytes;
    if (read?.kind === "coordinate") this.options.events.onCoordinate?.(read.bytes);
    if (read?.kind === "record") this.options.events.onRecord?.(read.bytes);
    const isNewKey = read?.kind === "key" && this.keyring.ring.lacks(read, wallMs);
    // Fetch the key from the packet's sender, which has it and is nearer than the key's creator.
    if (isNewKey) this.#withTarget(this.#sender, (target) => this.driver.exchange(target));
  }

  #tell(items: readonly Item[]): void {
    for (const { key, service, payload } of items) {
      const hasSubstitutes = this.catalog.entries(service).length >= RING_INSTANCES_MIN;
      this.broadcast(`catalog ${key}`, encodePayload("catalog", payload), hasSubstitutes);
    }
  }

  /** A broadcast that a node may miss for a while takes the ring, unless this node is behind a router. */
  broadcast(key: string, payload: Uint8Array, mayBeMissed = false): void {
    this.membership.broadcast(
      key,
      payload,
      this.options.clocks.steadyMs(),
      mayBeMissed && !this.description.facts.isBehindRouter,
    );
  }

  #shutOut(node: NodeId): void {
    const [wallMs, steadyMs] = this.#now();
    this.apply(this.membership.remove(node, steadyMs));
    this.#forget(node, wallMs);
  }

  #checkKeys(wallMs: number, steadyMs: number): void {
    const live = this.membership.members().filter(isLive);
    const isFirst = live.every(({ id }) => id >= this.self);
    this.keyring.check({ sealed: this.seal.sealed, live: live.length, isFirst }, wallMs, steadyMs);
  }
}

function addressOf({ addresses, gossipPort }: NodeFacts): RecordFacts {
  return { address: formatAddress(addresses[0]!, gossipPort) };
}
