import { MINUTE, SECOND, TokenBucket } from "../../base/mod.ts";
import type { Binary } from "./binary_string.ts";
import { type Address, familyOf, mayTell } from "./compact_address.ts";
import { ANSWER_NODES, isLimited, K, senderOf } from "./dht_options.ts";
import type { OwnNode } from "./own_node.ts";
import { randomIdSharing, sharedBits } from "./xor_distance.ts";
import { type Contact, contactsIn, type Reply } from "./krpc.ts";

/** How often the table is checked. */
export const TABLE_CHECK_MS = 15 * SECOND;
/** A node that has been silent for this long is pinged (BEP 5). */
const STALE_MS = 15 * MINUTE;
/**
 * `STALE_MS` for the two nearest buckets. Other nodes' lookups end among these neighbours, and rely on this node to
 * know them.
 */
const NEIGHBOUR_STALE_MS = 5 * MINUTE;
/** The maximum number of pings to stale nodes in one check of the table. */
const PINGS_MAX = 8;
/** The rate limit for pings to unknown nodes that have sent a query. Their addresses may be forged. */
const PING_BACKS_PER_SECOND = 20;
const PING_BACKS_BURST = 100;
/**
 * The interval at which the node looks up its own id and fills its buckets. The first intervals are shorter, while the
 * network learns of it.
 */
const REFRESH_MS = 15 * MINUTE;
/** The maximum number of nodes remembered after their removal from the table. */
const LOST_MAX = 64;
/** The number of removed nodes retried at each refresh, which rejoins the halves of a network after a partition. */
const LOST_TRIED = 3;
/** The maximum number of bootstrap nodes remembered. */
export const BOOTSTRAP_NODES_MAX = 128;
/** The number of bootstrap nodes tried at each refresh. A node with an empty table tries all of them. */
const BOOTSTRAP_NODES_TRIED = 3;

/** Fills a routing table and keeps it alive. */
export class TableRefresher {
  #bootstrapNodes: Address[] = [];
  readonly #lost: Address[] = [];
  readonly #pinged = new Set<Address>();
  readonly #pingedBack = new Set<Binary>();
  readonly #pingBacks: TokenBucket;
  #refreshAtMs: number | undefined;
  #refreshMs = REFRESH_MS;

  constructor(private readonly node: OwnNode, nowMs: number) {
    this.#pingBacks = new TokenBucket(PING_BACKS_PER_SECOND, PING_BACKS_BURST, nowMs);
  }

  /**
   * Joins the network through these bootstrap addresses, and remembers them for rejoining. Once the node knows its
   * neighbours, calls `onDone` with the number of addresses that answered.
   */
  join(addresses: readonly Address[], nowMs: number, onDone: (answered: number) => void): void {
    this.#bootstrapNodes = [...new Set([...addresses, ...this.#bootstrapNodes])].slice(0, BOOTSTRAP_NODES_MAX);
    this.#refreshMs = TABLE_CHECK_MS;
    this.#refreshAtMs = nowMs + TABLE_CHECK_MS;
    this.#enter(addresses.slice(0, BOOTSTRAP_NODES_MAX), onDone);
  }

  /**
   * Pings an unknown node that has sent a query. A sender has one such ping at a time, whatever its ports: more would
   * queue up behind the rate limiter, until no query is left for lookups.
   */
  pingBack(address: Address, nowMs: number): void {
    const sender = isLimited(this.node.limited, address) ? senderOf(address) : address;
    if (this.#pingedBack.has(sender) || this.#pinged.has(address) || !this.#pingBacks.take(nowMs)) return;
    if (this.node.ask(address, "ping", {}, { onEnd: () => this.#pingedBack.delete(sender) })) {
      this.#pingedBack.add(sender);
    }
  }

  /** Remembers a node that was removed from the table, to retry it later. */
  onLost({ address }: Contact): void {
    const at = this.#lost.length < LOST_MAX ? this.#lost.length : Math.floor(this.node.random() * LOST_MAX);
    this.#lost[at] = address;
  }

  /** Pings stale nodes and runs any refresh that is due. Called every `TABLE_CHECK_MS`. */
  check(nowMs: number): void {
    const { table } = this.node;
    let pings = 0;
    for (const { id, address, failures, heardAtMs } of table.entries()) {
      const staleMs = sharedBits(table.id, id) >= table.depth - 1 ? NEIGHBOUR_STALE_MS : STALE_MS;
      if (failures > 0 || (nowMs - heardAtMs >= staleMs && pings++ < PINGS_MAX)) this.#ping(address);
    }
    for (const { address } of table.takeReplacements()) this.#ping(address);
    this.#refreshAtMs ??= nowMs + this.node.random() * REFRESH_MS;
    if (nowMs < this.#refreshAtMs) return;
    this.#refreshMs = Math.min(4 * this.#refreshMs, table.size === 0 ? MINUTE : REFRESH_MS);
    this.#refreshAtMs = nowMs + this.#refreshMs;
    const bootstrapNodes = table.size === 0
      ? this.#bootstrapNodes
      : this.#some(this.#bootstrapNodes, BOOTSTRAP_NODES_TRIED);
    this.#enter([...bootstrapNodes, ...this.#some(this.#lost, table.size === 0 ? K : LOST_TRIED)], () => {});
  }

  /** Pings a node. If it answers, the routing table refreshes it, inserts it, or queues it as a replacement. */
  #ping(address: Address): void {
    if (this.#pinged.has(address)) return;
    if (this.node.ask(address, "ping", {}, { onEnd: () => this.#pinged.delete(address) })) this.#pinged.add(address);
  }

  /**
   * Asks each bootstrap address for this node's neighbours. Explores the network once all have answered or timed out,
   * and again after a late answer.
   */
  #enter(addresses: readonly Address[], onDone: (answered: number) => void): void {
    const { node } = this;
    const args = { target: node.id, want: node.sibling && ["n4", "n6"] };
    const waiting = new Set(addresses);
    const told: Contact[] = [];
    let answered = 0;
    const settle = (address: Address): void => {
      if (waiting.delete(address) && waiting.size === 0) this.#explore(told, () => onDone(answered));
    };
    if (waiting.size === 0) return this.#explore([], () => onDone(0));
    for (const address of new Set(addresses)) {
      const isSent = node.ask(address, "find_node", args, {
        onSlow: () => settle(address),
        onEnd: (answer) => {
          if (answer?.kind === "reply") {
            told.push(...this.#toldBy(address, answer));
            if (++answered === 1 && waiting.size === 0) this.#explore(told, () => {});
          }
          settle(address);
        },
      });
      if (!isSent) settle(address);
    }
  }

  /**
   * Returns the nodes in a reply that have the sender's IP version. If the sibling DHT node for the other IP version
   * has an empty table, it joins through the reply's other nodes (BEP 32).
   */
  #toldBy(address: Address, { values }: Reply): Contact[] {
    const isUsable = (one: Contact) => mayTell(address, one.address) && this.node.admits(one.address);
    const named = (family: 4 | 6) => contactsIn(values, family).filter(isUsable).slice(0, K);
    const { sibling } = this.node;
    const others = sibling?.table.size === 0 ? named(sibling.family).map((one) => one.address) : [];
    if (others.length > 0) sibling!.join(others, this.node.nowMs);
    return named(familyOf(address));
  }

  /** Looks up the own id, then a random one in each bucket that is not full. */
  #explore(told: readonly Contact[], onDone: () => void): void {
    const { node } = this;
    const fillBuckets = (): void => {
      for (const [bits, size] of node.table.bucketSizes.slice(0, -1).entries()) {
        const target = randomIdSharing(node.id, bits, () => node.random());
        if (size < K) node.search({ method: "find_node", target, count: ANSWER_NODES, onDone: () => {} });
      }
      onDone();
    };
    node.search({ method: "find_node", target: node.id, count: K, onDone: fillBuckets }, told);
  }

  #some(addresses: readonly Address[], count: number): Address[] {
    if (addresses.length <= count) return [...addresses];
    return Array.from({ length: count }, () => addresses[Math.floor(this.node.random() * addresses.length)]!);
  }
}
