import { type Entry, sizeOf } from "./key_entry.ts";
import type { StoredKey } from "./key.ts";
import type { LeasedKeys } from "./leases.ts";
import { type OrderedItems, OrderedMap } from "./btree/ordered_map.ts";

/** The store's current entries, with their total size and an index of keys by lease. */
export class Keyspace {
  readonly #entries = new OrderedMap<Entry>();
  #bytes = 0;

  /** The keyspace keeps the index `leased` up to date. */
  constructor(private readonly leased: LeasedKeys) {}

  /** The total size of all entries, by `sizeOf`. */
  get bytes(): number {
    return this.#bytes;
  }

  /** A live view of the entries. Finish reading it before the next write, or use `hold`. */
  get entries(): OrderedItems<Entry> {
    return this.#entries;
  }

  get(key: StoredKey): Entry | undefined {
    return this.#entries.get(key);
  }

  /** Returns a snapshot of the entries that later writes do not affect. */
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

  /** Loads a checkpoint's entries, which must be sorted by key. The keyspace must be empty. */
  load(entries: readonly Entry[]): void {
    this.#entries.fill(entries);
    for (const entry of entries) {
      this.#bytes += sizeOf(entry);
      if (entry.lease !== 0) this.leased.add(entry.lease, entry.key);
    }
  }

  /** Replaces a key's current entry `before` with `after`. Undefined means no entry. */
  replace(key: StoredKey, before: Entry | undefined, after: Entry | undefined): void {
    this.#bytes += sizeOf(after) - sizeOf(before);
    if (after !== undefined) this.#entries.set(after);
    else this.#entries.delete(key);
    const leaseBefore = before?.lease ?? 0;
    const leaseAfter = after?.lease ?? 0;
    if (leaseBefore === leaseAfter) return;
    if (leaseBefore !== 0) this.leased.remove(leaseBefore, key);
    if (leaseAfter !== 0) this.leased.add(leaseAfter, key);
  }
}
