/** A queued broadcast, and how often it has been sent. */
interface Rumour {
  readonly key: string;
  readonly message: Uint8Array;
  told: number;
}

/**
 * The number of messages too large for a packet's remaining space that are skipped before the packet is sent as it is.
 */
const MISFITS_MAX = 32;

/**
 * A bounded queue of gossip messages (rumours). The least-sent rumour goes first, so a new rumour overtakes those that
 * most nodes have heard; ties go to the oldest. A rumour replaces an earlier one with the same key. When the queue is
 * full, the most-sent rumour is evicted.
 */
export class BroadcastQueue {
  /** The number of rumours evicted before they were sent often enough. */
  dropped = 0;
  readonly #byKey = new Map<string, Rumour>();
  /** The rumours, indexed by how often they have been sent. */
  readonly #tiers: Set<Rumour>[] = [];

  constructor(private readonly rumoursMax: number) {}

  get size(): number {
    return this.#byKey.size;
  }

  has(key: string): boolean {
    return this.#byKey.has(key);
  }

  /** Queues a rumour. `told` is its initial send count; a higher count makes it reach fewer nodes. */
  put(key: string, message: Uint8Array, told = 0): void {
    this.remove(key);
    if (this.#byKey.size >= this.rumoursMax) this.#evictOne();
    const rumour: Rumour = { key, message, told };
    this.#byKey.set(key, rumour);
    this.#tier(told).add(rumour);
  }

  remove(key: string): void {
    const rumour = this.#byKey.get(key);
    if (rumour === undefined) return;
    this.#byKey.delete(key);
    this.#tier(rumour.told).delete(rumour);
  }

  /**
   * Appends messages with a total size of up to `bytes` to `into`, and returns their size. Each counts as sent once
   * more, and is removed after `timesMax` sends.
   */
  take(bytes: number, timesMax: number, into: Uint8Array[]): number {
    let left = bytes;
    let misfits = 0;
    const taken: Rumour[] = [];
    for (const tier of this.#tiers) {
      for (const rumour of tier) {
        if (misfits === MISFITS_MAX) break;
        if (rumour.message.length > left) {
          misfits++;
          continue;
        }
        left -= rumour.message.length;
        taken.push(rumour);
      }
    }
    for (const rumour of taken) {
      into.push(rumour.message);
      this.#tier(rumour.told++).delete(rumour);
      if (rumour.told < timesMax) this.#tier(rumour.told).add(rumour);
      else this.#byKey.delete(rumour.key);
    }
    return bytes - left;
  }

  #evictOne(): void {
    for (const tier of this.#tiers.toReversed()) {
      const [oldest] = tier;
      if (oldest === undefined) continue;
      this.dropped++;
      return this.remove(oldest.key);
    }
  }

  #tier(told: number): Set<Rumour> {
    while (this.#tiers.length <= told) this.#tiers.push(new Set());
    return this.#tiers[told]!;
  }
}
