import { MINUTE, SECOND } from "../../../base/mod.ts";
import { longTailedLatency, Random, Timeline } from "../../../base/sim/mod.ts";
import { type Binary, randomBinary } from "../binary_string.ts";
import { type Address, packAddress, portOf, scopeOf, subnetOf } from "../compact_address.ts";
import { type Cryptography, type Item, type MutableItem, saltOf, signedBytes, targetOf } from "../dht_item.ts";
import { DhtNode } from "../dht_node.ts";
import { type DhtOptions, K } from "../dht_options.ts";
import { compareDistance, type Id, ID_BYTES, randomIdSharing } from "../xor_distance.ts";
import { findItem, type ItemResult } from "../item_and_peer_search.ts";
import { putItem, type WriteResult } from "../send_put_and_announce.ts";
import { secureId } from "../secure_node_id.ts";

/** A NAT lets packets in from an address for so long after a packet to it. */
const NAT_HOLE_MS = 1 * MINUTE;

/** The real hash, and signatures that cost little: the hash of key and bytes. */
export const SIMULATED_CRYPTOGRAPHY: Cryptography = {
  sha1: (bytes) => new Bun.CryptoHasher("sha1").update(bytes, "latin1").digest().toString("latin1"),
  verify: (key, bytes, signature) => signature === simulatedSignature(key, bytes),
};

function simulatedSignature(key: Binary, bytes: Binary): Binary {
  return SIMULATED_CRYPTOGRAPHY.sha1(key + bytes).padEnd(64, ".");
}

/** A mutable item that `SIMULATED_CRYPTOGRAPHY` accepts. */
export function simulatedItem(salt: Binary, seq = 1, text = `${salt} ${seq}`): MutableItem {
  const item = { key: "k".repeat(32), salt, seq, value: `${text.length}:${text}` };
  return { ...item, signature: simulatedSignature(item.key, signedBytes(item)) };
}

/** What a simulated internet is like. */
export interface DhtSetting {
  readonly seed: number;
  /** How likely a packet is lost. @default 0 */
  readonly loss?: number;
  /** The share of nodes that hear only addresses that they have sent to lately. @default 0 */
  readonly natShare?: number;
  /** The share of nodes that ask, answer pings to stay in tables, and answer nothing else. @default 0 */
  readonly silentShare?: number;
  /** Round trips between sites, in ms. @default long-tailed around 100 ms */
  readonly roundTrips?: readonly (readonly number[])[] | undefined;
}

/** How one machine differs from the others. */
export interface HostOptions extends Partial<DhtOptions> {
  readonly kind?: SimulatedHost["kind"];
  readonly address?: Address;
  readonly id?: Id;
}

/** A machine with its node. */
export interface SimulatedHost {
  readonly address: Address;
  readonly node: DhtNode;
  readonly kind: "open" | "nat" | "silent" | "sybil";
  readonly site: number;
  /** Packets pass only between hosts of one side. */
  side: number;
  /** Takes the packets in place of the node. */
  intercept?: (from: Address, packet: Binary) => void;
  armedAtMs: number;
  readonly holes: Map<Address, number>;
}

/**
 * Nodes on a simulated internet. It has a network of its own beside that of `lib/base/sim`: latencies go by site, packets stay strings,
 * and a host costs little enough for ten thousand of them to come and go.
 */
export class SimulatedDht {
  readonly timeline = new Timeline();
  readonly chance: Random;
  readonly hosts = new Map<Address, SimulatedHost>();
  readonly #subnets = new Set<Binary>();
  readonly #latency = longTailedLatency(50);
  #open: SimulatedHost[] = [];

  constructor(readonly setting: DhtSetting) {
    this.chance = new Random(setting.seed);
  }

  get nowMs(): number {
    return this.timeline.now;
  }

  /** The hosts that are up and answer everybody. */
  get open(): readonly SimulatedHost[] {
    return this.#open;
  }

  /** Starts a node that knows nobody. */
  add(options: HostOptions = {}): SimulatedHost {
    const { chance, setting: { natShare = 0, silentShare = 0, roundTrips } } = this;
    const lot = chance.next();
    const drawn = lot < natShare ? "nat" : lot < natShare + silentShare ? "silent" : "open";
    const { address = this.newAddress(), id = secureId(address, chance.next), kind = drawn, ...given } = options;
    const send = (to: Address, packet: Binary): void => this.send(host, to, packet);
    const family = address.length === 6 ? 4 : 6;
    const world = {
      family,
      id,
      port: portOf(address),
      cryptography: SIMULATED_CRYPTOGRAPHY,
      random: chance.next,
      send,
    } as const;
    const node = new DhtNode(world, given, this.nowMs);
    const site = chance.integer(0, (roundTrips?.length ?? 1) - 1);
    const host: SimulatedHost = { address, node, kind, site, side: 0, armedAtMs: Infinity, holes: new Map() };
    this.hosts.set(address, host);
    if (kind === "open" && !node.isReadOnly) this.#open.push(host);
    this.#arm(host);
    return host;
  }

  /** Starts a node that joins through two random ones. */
  join(options: HostOptions = {}): SimulatedHost {
    const bootstrapNodes = this.#open.length === 0 ? [] : [1, 2].map(() => this.chance.pick(this.#open).address);
    const host = this.add(options);
    host.node.join(bootstrapNodes, this.nowMs);
    this.#arm(host);
    return host;
  }

  /** So many nodes join one after the other. */
  grow(count: number): this {
    for (let index = 0; index < count; index++) {
      this.join(index === 0 ? { kind: "open" } : {});
      this.run(Math.max(3 * SECOND / (index + 1), 30));
    }
    return this.run(10 * SECOND);
  }

  /** So many nodes with the tables that hours in the network leave: random nodes in each bucket. It saves their joins. */
  settle(count: number): this {
    const all = Array.from({ length: count }, () => this.add()).sort((one, other) =>
      one.node.id < other.node.id ? -1 : 1
    );
    const bitOf = (at: number, bit: number): number => all[at]!.node.id.charCodeAt(bit >> 3) >> (7 - (bit & 7)) & 1;
    const introduce = (from: number, to: number, otherFrom: number, otherTo: number): void => {
      const size = otherTo - otherFrom;
      for (let at = from; at < to; at++) {
        const start = this.chance.next() * size;
        for (let index = 0; index < Math.min(size, K); index++) {
          const { node, address } = all[otherFrom + Math.floor(start + index * Math.max(size / K, 1)) % size]!;
          all[at]!.node.table.answered({ id: node.id, address }, this.nowMs - this.chance.next() * 15 * MINUTE);
        }
      }
    };
    const halve = (from: number, to: number, bit: number): void => {
      if (to - from < 2) return;
      let middle = from;
      while (middle < to && bitOf(middle, bit) === 0) middle++;
      introduce(from, middle, middle, to);
      introduce(middle, to, from, middle);
      halve(from, middle, bit + 1);
      halve(middle, to, bit + 1);
    };
    halve(0, count, 0);
    return this;
  }

  /** From now on each node leaves without a word after a session of random length, and a new one joins. */
  churn(medianSessionMs: number): this {
    const live = (host: SimulatedHost): void =>
      this.timeline.after(-medianSessionMs * Math.log2(1 - this.chance.next()), () => {
        this.kill(host);
        live(this.join());
      });
    for (const host of this.hosts.values()) live(host);
    return this;
  }

  /** `settle` and `churn`, with as many dead nodes in the tables as a long churn leaves there between two pings. */
  settleInChurn(count: number, medianSessionMs: number): this {
    const halvings = 15 * MINUTE / medianSessionMs;
    const liveShare = (1 - 2 ** -halvings) / (halvings * Math.LN2);
    this.settle(Math.round(count / liveShare));
    for (const { address } of [...this.hosts.values()].slice(count)) this.hosts.delete(address);
    this.#open = this.#open.filter(({ address }) => this.hosts.has(address));
    return this.churn(medianSessionMs);
  }

  kill(host: SimulatedHost): void {
    this.hosts.delete(host.address);
    this.#open = this.#open.filter((other) => other !== host);
  }

  run(durationMs: number): this {
    this.timeline.runUntil(this.nowMs + durationMs);
    return this;
  }

  /** Begins something at a host. */
  at(host: SimulatedHost, act: (node: DhtNode, nowMs: number) => void): void {
    act(host.node, this.nowMs);
    this.#arm(host);
  }

  /** Begins something at a host and runs until it calls back. */
  await<T>(host: SimulatedHost, act: (node: DhtNode, nowMs: number, done: (result: T) => void) => void): T {
    const results: T[] = [];
    const untilMs = this.nowMs + 10 * MINUTE;
    this.at(host, (node, nowMs) => act(node, nowMs, (result) => results.push(result)));
    while (results.length === 0 && this.nowMs < untilMs) this.timeline.step();
    if (results.length !== 1) throw new Error(`expected one result, found ${results.length}`);
    return results[0]!;
  }

  put(host: SimulatedHost, item: Item, cas?: number): WriteResult {
    return this.await(host, (node, nowMs, done) => publish(node, item, cas, nowMs, done));
  }

  get(host: SimulatedHost, item: Item): ItemResult {
    return this.await(host, (node, nowMs, done) => findItem(node, requestFor(item, "read"), nowMs, done));
  }

  /** The open hosts nearest to a target, the nearest first. */
  nearest(target: Id, count: number): SimulatedHost[] {
    const byDistance = (one: SimulatedHost, other: SimulatedHost) =>
      compareDistance(target, one.node.id, other.node.id);
    const near = this.#open.filter(({ node }) => ((node.id.charCodeAt(0) ^ target.charCodeAt(0)) & 0xe0) === 0);
    return (near.length >= count ? near : [...this.#open]).sort(byDistance).slice(0, count);
  }

  /** The hosts that hold an item now. */
  storingNodes(item: Item): SimulatedHost[] {
    const target = targetOf(item, SIMULATED_CRYPTOGRAPHY);
    return [...this.hosts.values()].filter(({ node }) => node.items.get(target, this.nowMs) !== undefined);
  }

  /** A random id, or one that has exactly `bits` leading bits in common with `near`. */
  newId(near?: Id, bits = 0): Id {
    const { next } = this.chance;
    return near === undefined ? randomBinary(ID_BYTES, next) : randomIdSharing(near, bits, next);
  }

  /** A public address in a subnet of its own. */
  newAddress(): Address {
    for (;;) {
      const address = randomBinary(4, this.chance.next) + packAddress("0.0.0.0", 6881).slice(4);
      if (scopeOf(address) !== "public" || this.#subnets.has(subnetOf(address))) continue;
      this.#subnets.add(subnetOf(address));
      return address;
    }
  }

  send(from: SimulatedHost, to: Address, packet: Binary): void {
    const { chance, setting: { loss = 0, roundTrips } } = this;
    if (from.kind === "nat") from.holes.set(to, this.nowMs + NAT_HOLE_MS);
    const host = this.hosts.get(to);
    if (host === undefined || host.side !== from.side || chance.withProbability(loss)) return;
    const delayMs = roundTrips === undefined ? this.#latency(chance.next) : roundTrips[from.site]![host.site]! / 2;
    this.timeline.after(delayMs, () => this.#deliver(from.address, host, packet));
  }

  #deliver(from: Address, host: SimulatedHost, packet: Binary): void {
    if (this.hosts.get(host.address) !== host) return;
    if (host.kind === "nat" && (host.holes.get(from) ?? 0) < this.nowMs) return;
    if (host.kind === "silent" && packet.endsWith("1:y1:qe") && !packet.includes("1:q4:ping")) return;
    if (host.intercept !== undefined) host.intercept(from, packet);
    else host.node.receive(from, packet, this.nowMs);
    this.#arm(host);
  }

  #arm(host: SimulatedHost): void {
    const atMs = host.node.nextAtMs;
    if (atMs >= host.armedAtMs) return;
    host.armedAtMs = atMs;
    this.timeline.after(Math.max(atMs - this.nowMs, 0), () => {
      if (host.armedAtMs !== atMs || this.hosts.get(host.address) !== host) return;
      host.armedAtMs = Infinity;
      host.node.tick(Math.max(this.nowMs, atMs));
      this.#arm(host);
    });
  }
}

/** The search for an item. */
export function requestFor(item: Item, purpose: "read" | "write") {
  return { target: targetOf(item, SIMULATED_CRYPTOGRAPHY), salt: saltOf(item), purpose };
}

/** Searches and puts. */
export function publish(
  node: DhtNode,
  item: Item,
  cas: number | undefined,
  nowMs: number,
  onDone: (written: WriteResult) => void,
): void {
  findItem(node, requestFor(item, "write"), nowMs, (found) => putItem(node, found, { item, cas }, node.nowMs, onDone));
}
