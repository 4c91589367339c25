import { copyOf } from "./binary_string.ts";
import { type Cryptography, isSameItem, isSigned, type Item, SALT_BYTES_MAX, VALUE_BYTES_MAX } from "./dht_item.ts";
import { ITEM_LIFETIME_MS } from "./dht_options.ts";
import type { Id } from "./xor_distance.ts";
import type { RefusalCode } from "./krpc.ts";
import { NearestKeyMap } from "./nearest_key_map.ts";

interface Held {
  readonly item: Item;
  readonly untilMs: number;
}

/** The items that a node holds for others (BEP 44). */
export class ItemStore {
  readonly #held: NearestKeyMap<Held>;

  constructor(id: Id, itemsMax: number, private readonly cryptography: Cryptography) {
    this.#held = new NearestKeyMap(id, itemsMax);
  }

  get size(): number {
    return this.#held.keys.length;
  }

  get(target: Id, nowMs: number): Item | undefined {
    const held = this.#held.get(target);
    return held !== undefined && held.untilMs > nowMs ? held.item : undefined;
  }

  /**
   * Stores or renews an item at its target. Returns an error code, or undefined on success. `cas` is the sequence
   * number that the writer expects to replace. The signature is checked last, since it costs the most.
   */
  put(target: Id, item: Item, cas: number | bigint | undefined, nowMs: number): RefusalCode | undefined {
    if (item.value.length > VALUE_BYTES_MAX) return 205;
    if (item.key !== undefined && item.salt.length > SALT_BYTES_MAX) return 207;
    if (!this.#held.hasHeadroomFor(target)) return 202;
    const before = this.get(target, nowMs);
    // Refuse to replace a signed item with an unsigned one. If a signed item's key and salt form a valid bencoded
    // value, anybody could put that value at the same target.
    if (before?.key !== undefined && item.key === undefined) return 203;
    if (item.key !== undefined) {
      // Skip the sequence checks if the same item is already stored, so that a retransmitted put with `cas` does not
      // conflict with itself.
      if (before?.key !== undefined && !isSameItem(before, item)) {
        if (cas !== undefined && cas !== before.seq) return 301;
        if (item.seq <= before.seq) return 302;
      }
      if (!isSigned(item, this.cryptography)) return 206;
    }
    this.#held.set(target, { item: withoutPacket(item), untilMs: nowMs + ITEM_LIFETIME_MS });
    return undefined;
  }

  /** Frees the memory of expired items. */
  sweep(nowMs: number): void {
    this.#held.retain(({ untilMs }) => untilMs > nowMs);
  }

  /** Updates the store after the node's id has changed. */
  moveTo(id: Id): void {
    this.#held.moveTo(id);
  }
}

function withoutPacket(item: Item): Item {
  const value = copyOf(item.value);
  if (item.key === undefined) return { value };
  return { value, seq: item.seq, key: copyOf(item.key), salt: copyOf(item.salt), signature: copyOf(item.signature) };
}
