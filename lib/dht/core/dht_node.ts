import { MINUTE } from "../../base/mod.ts";
import { ExternalAddressVotes } from "./external_address_votes.ts";
import type { Binary } from "./binary_string.ts";
import { type Address, type Family, mayTell, portOf, scopeOf } from "./compact_address.ts";
import { DhtCounters } from "./dht_counters.ts";
import type { Cryptography } from "./dht_item.ts";
import { addressGroupOf, DEFAULTS, type DhtOptions, isLimited, K, type Limited, senderOf } from "./dht_options.ts";
import type { OwnNode } from "./own_node.ts";
import type { Id } from "./xor_distance.ts";
import { ItemStore } from "./item_store.ts";
import { IterativeLookup, type LookupRequest } from "./iterative_lookup.ts";
import {
  type Contact,
  decodeKrpc,
  encodeQuery,
  encodeRefusal,
  encodeReply,
  type Fields,
  PACKET_BYTES_MAX,
  type Query,
  type Reply,
} from "./krpc.ts";
import { PendingQueries, type QueryListener } from "./pending_queries.ts";
import { PeerStore } from "./peer_store.ts";
import { QueryServer } from "./query_server.ts";
import { Republisher } from "./republisher.ts";
import { RoutingTable } from "./routing_table.ts";
import { isSecureId, secureId } from "./secure_node_id.ts";
import { QueryRateLimiter, SenderLimit } from "./rate_limits.ts";
import { TABLE_CHECK_MS, TableRefresher } from "./table_refresher.ts";

/** The minimum time between changes of a node's id, in case its public address keeps changing. */
const MOVE_PAUSE_MS = 15 * MINUTE;

/** The identity, socket and other dependencies of a `DhtNode`. */
export interface DhtWorld {
  readonly family: Family;
  readonly id: Id;
  /** The port of the node's socket. */
  readonly port: number;
  readonly cryptography: Cryptography;
  /** Returns a random number in [0, 1). It must be unpredictable, except in the simulator. */
  random(): number;
  send(to: Address, packet: Binary): void;
}

/**
 * One node of the DHT, at one socket. Its driver calls `receive` for each packet, and `tick` at `nextAtMs`. Callbacks run
 * inside those calls, or at once if there is nobody to ask.
 */
export class DhtNode implements OwnNode {
  readonly family: Family;
  readonly cryptography: Cryptography;
  readonly limited: Limited;
  readonly isReadOnly: boolean;
  readonly admits: DhtOptions["admits"];
  readonly items: ItemStore;
  readonly peers: PeerStore;
  readonly republisher = new Republisher(this);
  readonly counters = new DhtCounters();
  readonly rateLimiter = new QueryRateLimiter();
  /** This machine's DHT node for the other IP family (BEP 32). */
  sibling: DhtNode | undefined;
  /** The address until other nodes report one. Without any, a node cannot store its own announcements. */
  assumedAddress: Address | undefined;
  readonly #queries: PendingQueries;
  readonly #server: QueryServer;
  readonly #refresher: TableRefresher;
  readonly #limit = new SenderLimit();
  readonly #votes = new ExternalAddressVotes();
  #table: RoutingTable;
  #nowMs: number;
  #tableCheckAtMs: number;
  #movedAtMs = -Infinity;
  #hasMetOthers = false;

  constructor(private readonly world: DhtWorld, given: Partial<DhtOptions>, nowMs: number) {
    const { limited, isReadOnly, admits, itemsMax, swarmsMax } = { ...DEFAULTS, ...given };
    const { id, family, cryptography, random } = world;
    this.family = family;
    this.cryptography = cryptography;
    this.limited = limited;
    this.isReadOnly = isReadOnly;
    this.admits = admits;
    this.items = new ItemStore(id, itemsMax, cryptography);
    this.peers = new PeerStore(id, swarmsMax, random);
    this.#table = new RoutingTable(id, limited);
    this.#server = new QueryServer(this);
    this.#refresher = new TableRefresher(this, nowMs);
    const send = (to: Address, packet: Binary): void => this.#send(to, packet);
    this.#queries = new PendingQueries({
      limited,
      rateLimiter: this.rateLimiter,
      random,
      send,
      onTimeout: (address) => this.#onTimeout(address),
    });
    this.#nowMs = nowMs;
    this.#tableCheckAtMs = nowMs + TABLE_CHECK_MS * (1 + random());
  }

  /** The node's id. It changes when the node learns of a public address that the id does not match (BEP 42). */
  get id(): Id {
    return this.#table.id;
  }

  get table(): RoutingTable {
    return this.#table;
  }

  get depth(): number {
    return this.#table.depth;
  }

  /** This node's address as other nodes see it; `assumedAddress` until a node has reported it. */
  get address(): Address | undefined {
    return this.#votes.address ?? this.assumedAddress;
  }

  /** The port at which others see this node, else that of its socket. */
  get port(): number {
    return this.address === undefined ? this.world.port : portOf(this.address);
  }

  /** Whether another node has ever answered. */
  get hasMetOthers(): boolean {
    return this.#hasMetOthers;
  }

  get bannedSenders(): number {
    return this.#limit.banned;
  }

  /** The current time, as last passed to a method of this node. */
  get nowMs(): number {
    return this.#nowMs;
  }

  /** When `tick` is due. */
  get nextAtMs(): number {
    return Math.min(this.#queries.nextAtMs, this.#tableCheckAtMs);
  }

  /** Sets the current time. Call it before calling `ask` or `search` from outside a callback. */
  advanceTo(nowMs: number): void {
    this.#nowMs = nowMs;
  }

  tick(nowMs: number): void {
    this.#nowMs = nowMs;
    if (this.#queries.nextAtMs <= nowMs) this.#queries.tick(nowMs);
    if (this.#tableCheckAtMs > nowMs) return;
    this.#tableCheckAtMs = nowMs + TABLE_CHECK_MS;
    for (const part of [this.items, this.peers, this.#queries]) part.sweep(nowMs);
    // After a move to another LAN, the old addresses are never asked, so they would never fail.
    this.#table.retain((address) => this.admits(address));
    if (this.#votes.address !== undefined && !this.admits(this.#votes.address)) this.#votes.clear();
    this.#refresher.check(nowMs);
    this.republisher.runDue();
  }

  /** Processes an untrusted packet. `from` must be of this node's IP family. */
  receive(from: Address, packet: Binary, nowMs: number): void {
    const { counters } = this;
    this.#nowMs = nowMs;
    if (!this.admits(from)) return;
    counters.packetsIn++;
    counters.bytesIn += packet.length;
    const message = packet.length > PACKET_BYTES_MAX || scopeOf(from) === "none" ? undefined : decodeKrpc(packet);
    if (message !== undefined && message.kind !== "query") {
      const listener = this.#queries.take(from, message, nowMs);
      if (listener !== undefined && message.kind === "reply") this.#onReply(from, message);
      if (listener !== undefined) return listener.onEnd(message);
    }
    if (isLimited(this.limited, from) && !this.#limit.admits(senderOf(from), nowMs)) counters.limited++;
    else if (message?.kind !== "query") counters.malformed++;
    else if (!this.isReadOnly) this.#serve(from, message);
  }

  /**
   * Joins the DHT through these bootstrap addresses. Once the node knows its neighbours, it calls `onDone` with the
   * number of addresses that answered.
   */
  join(addresses: readonly Address[], nowMs: number, onDone: (answered: number) => void = () => {}): void {
    this.#nowMs = nowMs;
    this.#refresher.join(addresses, nowMs, onDone);
  }

  /** Begins a lookup for a caller, and counts it. */
  lookup(request: LookupRequest, nowMs: number): void {
    this.#nowMs = nowMs;
    this.search({
      ...request,
      onDone: (result) => {
        this.counters.countLookup(result, this.#nowMs - nowMs);
        request.onDone(result);
      },
    });
  }

  /** Starts a lookup from the routing table's nodes nearest to the target, plus the extra contacts in `told`. */
  search(request: LookupRequest, told: readonly Contact[] = []): void {
    const known = this.#table.closest(request.target, 2 * K);
    // `closest` omits nodes that missed a query, which after a local network outage is all of them. Use the whole table
    // then.
    new IterativeLookup(this, request).start([...told, ...known.length > 0 ? known : this.#table.entries()]);
  }

  /** Sends a query. Returns false, without calling the listener, if too many are pending or `to` is not admitted. */
  ask(to: Address, method: string, args: Fields, listener: QueryListener): boolean {
    const encode = (transaction: Binary) => encodeQuery(transaction, method, { id: this.id, ...args }, this.isReadOnly);
    return this.admits(to) && this.#queries.ask(to, encode, listener, this.#nowMs);
  }

  isSilent(address: Address): boolean {
    return this.#queries.isSilent(address, this.#nowMs);
  }

  tableOf(family: Family): RoutingTable | undefined {
    return family === this.family ? this.#table : this.sibling?.table;
  }

  random(): number {
    return this.world.random();
  }

  #serve(from: Address, query: Query): void {
    const { transaction, sender: id } = query;
    const nowMs = this.#nowMs;
    const answer = this.#server.answer(query, from, nowMs);
    this.counters.served++;
    if (typeof answer === "number") {
      this.counters.refused++;
      return this.#send(from, encodeRefusal(transaction, answer));
    }
    this.#send(from, encodeReply(transaction, from, answer));
    const fitsTable = id !== undefined && !query.isReadOnly && this.#table.asked({ id, address: from }, nowMs);
    if (fitsTable) this.#refresher.pingBack(from, nowMs);
  }

  #onReply(from: Address, { sender: id, seenAt }: Reply): void {
    this.#table.answered({ id, address: from }, this.#nowMs);
    this.#hasMetOthers = true;
    if (seenAt?.length !== from.length || !mayTell(from, seenAt) || !this.admits(seenAt)) return;
    this.#votes.vote(addressGroupOf(this.limited, from), seenAt);
    const mayMove = this.#votes.isCertain && this.#nowMs - this.#movedAtMs >= MOVE_PAUSE_MS;
    if (mayMove && !isSecureId(this.id, this.#votes.address!)) this.#move(this.#votes.address!);
  }

  /**
   * Gives this node a new id that is valid for its public address (BEP 42), and looks up the nodes nearest to that id.
   */
  #move(address: Address): void {
    const before = this.#table;
    this.#movedAtMs = this.#nowMs;
    this.#table = new RoutingTable(secureId(address, this.world.random), this.limited);
    for (const entry of before.entries()) this.#table.answered(entry, entry.heardAtMs);
    this.items.moveTo(this.id);
    this.peers.moveTo(this.id);
    this.#refresher.join([], this.#nowMs, () => {});
  }

  #onTimeout(address: Address): void {
    this.counters.timeouts++;
    const lost = this.#table.failed(address);
    if (lost !== undefined) this.#refresher.onLost(lost);
  }

  #send(to: Address, packet: Binary): void {
    this.counters.packetsOut++;
    this.counters.bytesOut += packet.length;
    this.world.send(to, packet);
  }
}
