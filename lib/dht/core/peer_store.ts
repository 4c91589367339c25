import { MINUTE } from "../../base/mod.ts";
import type { Binary } from "./binary_string.ts";
import type { Address } from "./compact_address.ts";
import type { Id } from "./xor_distance.ts";
import { NearestKeyMap } from "./nearest_key_map.ts";

/** How long an announced peer is stored. A peer that announces every 15 minutes may miss one announcement. */
export const PEER_LIFETIME_MS = 35 * MINUTE;
/** The maximum number of peers per info-hash. Beyond it, the oldest announcement is evicted. */
export const SWARM_PEERS_MAX = 100;
/** The maximum number of ports that one sender may announce in one swarm, so that it cannot evict all other peers. */
export const SENDER_PEERS_MAX = 4;

interface Announcement {
  readonly peer: Address;
  readonly sender: Binary;
  readonly untilMs: number;
}

/** The peers that have announced info-hashes to a node (BEP 5). */
export class PeerStore {
  /** The announcements by info-hash, oldest first. */
  readonly #swarms: NearestKeyMap<Announcement[]>;

  constructor(id: Id, swarmsMax: number, private readonly random: () => number) {
    this.#swarms = new NearestKeyMap(id, swarmsMax);
  }

  get infoHashes(): readonly Id[] {
    return this.#swarms.keys;
  }

  /** The total number of announcements in all swarms. */
  get size(): number {
    return this.infoHashes.reduce((sum, infoHash) => sum + this.#swarms.get(infoHash)!.length, 0);
  }

  /** Stores a peer's announcement. Returns false if the store is full of nearer info-hashes. */
  announce(infoHash: Id, peer: Address, sender: Binary, nowMs: number): boolean {
    const swarm = (this.#swarms.get(infoHash) ?? []).filter((one) => one.peer !== peer);
    const own = swarm.filter((one) => one.sender === sender);
    if (own.length >= SENDER_PEERS_MAX) swarm.splice(swarm.indexOf(own[0]!), 1);
    else if (swarm.length >= SWARM_PEERS_MAX) swarm.shift();
    swarm.push({ peer, sender, untilMs: nowMs + PEER_LIFETIME_MS });
    return this.#swarms.set(infoHash, swarm);
  }

  /** Up to `count` peers, chosen at random. */
  peers(infoHash: Id, count: number, nowMs: number): Address[] {
    const live = (this.#swarms.get(infoHash) ?? []).filter(({ untilMs }) => untilMs > nowMs);
    return this.#some(live, count).map(({ peer }) => peer);
  }

  /** Up to `count` info-hashes, chosen at random (BEP 51). */
  sample(count: number): Id[] {
    return this.#some(this.infoHashes, count);
  }

  /** Frees the memory of expired peers. */
  sweep(nowMs: number): void {
    this.#swarms.retain((swarm) => {
      while (swarm.length > 0 && swarm[0]!.untilMs <= nowMs) swarm.shift();
      return swarm.length > 0;
    });
  }

  /** Updates the store after the node's id has changed. */
  moveTo(id: Id): void {
    this.#swarms.moveTo(id);
  }

  /** Returns up to `count` elements, evenly spaced from a random start. */
  #some<T>(all: readonly T[], count: number): T[] {
    if (all.length <= count) return [...all];
    const start = this.random() * all.length;
    return Array.from({ length: count }, (_, at) => all[Math.floor(start + at * all.length / count) % all.length]!);
  }
}
