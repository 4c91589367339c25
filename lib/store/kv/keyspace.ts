import { type Entry, sizeOf } from "./key_entry.ts";
import type { StoredKey } from "./key.ts";
import type { LeasedKeys } from "./leases.ts";
import { type OrderedItems, OrderedMap } from "./btree/ordered_map.ts";

/** The keys as they are now, with what follows from them: their size, and which go with which lease. */
export class Keyspace {
  readonly #entries = new OrderedMap<Entry>();
  #bytes = 0;

  /** `leased` is kept up to date. */
  constructor(private readonly leased: LeasedKeys) {}

  /** By `sizeOf`. */
  get bytes(): number {
    return this.#bytes;
  }

  /** For reading, at once. */
  get entries(): OrderedItems<Entry> {
    return this.#entries;
  }

  get(key: StoredKey): Entry | undefined {
    return this.#entries.get(key);
  }

  /** The keys as they are now, whatever comes later. */
  hold(): OrderedItems<Entry> {
    return this.#entries.hold();
  }

  /** How many keys a lease has. */
  countOf(lease: number): number {
    return this.leased.count(lease);
  }

  /** The keys of a lease, in order. */
  keysOf(lease: number): StoredKey[] {
    return this.leased.of(lease);
  }

  /** Takes over the entries of a saved store, in the order of their keys. There must be none yet. */
  load(entries: readonly Entry[]): void {
    this.#entries.fill(entries);
    for (const entry of entries) {
      this.#bytes += sizeOf(entry);
      if (entry.lease !== 0) this.leased.add(entry.lease, entry.key);
    }
  }

  /** Puts `after` in the place of `before`, the entry that is there; undefined stands for none. */
  replace(key: StoredKey, before: Entry | undefined, after: Entry | undefined): void {
    this.#bytes += sizeOf(after) - sizeOf(before);
    if (after !== undefined) this.#entries.set(after);
    else this.#entries.delete(key);
    const [leaseBefore, leaseAfter] = [before?.lease ?? 0, after?.lease ?? 0];
    if (leaseBefore === leaseAfter) return;
    if (leaseBefore !== 0) this.leased.remove(leaseBefore, key);
    if (leaseAfter !== 0) this.leased.add(leaseAfter, key);
  }
}
