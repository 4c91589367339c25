import type { NodeId } from "./instance_entry.ts";
import type { CatalogOptions } from "./catalog_options.ts";
import { kindOf, OwnerRecords, type RecordKind } from "./owner_records.ts";
import type { CatalogRecord } from "./signed_record.ts";

/** The result of storing a record. */
export interface Filed {
  /** False if the new record itself was evicted. */
  readonly isKept: boolean;
  /** The limit that caused an eviction, if any. */
  readonly bound: "owner_full" | "full" | undefined;
  /** The records that were removed: the replaced record, and any evicted record. */
  readonly dropped: readonly CatalogRecord[];
}

/**
 * Stores the records of all owners, within limits. This node's own records are never evicted for other nodes' records.
 */
export class RecordStore {
  readonly owners = new Map<NodeId, OwnerRecords>();
  readonly own: OwnerRecords;
  entries = 0;
  tombstones = 0;

  constructor(self: NodeId, private readonly options: CatalogOptions) {
    this.own = new OwnerRecords(self, 0);
    this.own.isAlive = true;
    this.owners.set(self, this.own);
  }

  /**
   * Returns a node's set of catalog records, creating it if needed; undefined if live nodes already fill `ownersMax`.
   */
  admit(id: NodeId, nowMs: number): OwnerRecords | undefined {
    const known = this.owners.get(id);
    if (known !== undefined) return known;
    if (this.owners.size >= this.options.ownersMax && !this.#dropLongestGone()) return undefined;
    const owner = new OwnerRecords(id, nowMs);
    this.owners.set(id, owner);
    return owner;
  }

  /** Stores a record, evicting one if a limit is exceeded. `owner` must be in the store. */
  put(owner: OwnerRecords, record: CatalogRecord): Filed {
    const dropped: CatalogRecord[] = [];
    this.#count(owner, () => {
      const previous = owner.put(record);
      if (previous !== undefined) dropped.push(previous);
    });
    const kind = kindOf(record);
    const [victim, bound] = this.#victim(owner, kind);
    if (victim === undefined) return { isKept: true, bound: undefined, dropped };
    const lowest = victim.lowest(kind);
    this.remove(victim, lowest);
    if (lowest === record) return { isKept: false, bound, dropped };
    dropped.push(lowest);
    return { isKept: true, bound, dropped };
  }

  /** Takes a record away, if it is still there. */
  remove(owner: OwnerRecords, record: CatalogRecord): void {
    if (owner.records.get(record.key) === record) this.#count(owner, () => owner.remove(record));
  }

  /** Deletes all catalog records of one node. */
  drop(owner: OwnerRecords): void {
    this.owners.delete(owner.id);
    this.entries -= owner.entries;
    this.tombstones -= owner.tombstones;
  }

  /** Returns the node that must lose a record of this kind after `owner` gained one, and the limit that requires it. */
  #victim(owner: OwnerRecords, kind: RecordKind): [OwnerRecords | undefined, Filed["bound"]] {
    const { entriesPerOwnerMax, tombstonesPerOwnerMax, entriesMax, tombstonesMax } = this.options;
    if (owner[kind] > (kind === "entries" ? entriesPerOwnerMax : tombstonesPerOwnerMax)) return [owner, "owner_full"];
    if (this[kind] <= (kind === "entries" ? entriesMax : tombstonesMax)) return [undefined, undefined];
    return [this.#firstToMakeWay(kind), "full"];
  }

  /** Returns the owner to evict a record from. That is this node only if no other owner has such records. */
  #firstToMakeWay(kind: RecordKind): OwnerRecords {
    let first: OwnerRecords | undefined;
    for (const owner of this.owners.values()) {
      if (owner === this.own || owner[kind] === 0) continue;
      if (first === undefined || makesWayBefore(owner, first, kind)) first = owner;
    }
    return first ?? this.own;
  }

  #dropLongestGone(): boolean {
    let longest: OwnerRecords | undefined;
    for (const owner of this.owners.values()) {
      if (!owner.isAlive && (longest === undefined || owner.goneAtMs < longest.goneAtMs)) longest = owner;
    }
    if (longest !== undefined) this.drop(longest);
    return longest !== undefined;
  }

  #count(owner: OwnerRecords, change: () => void): void {
    this.entries -= owner.entries;
    this.tombstones -= owner.tombstones;
    change();
    this.entries += owner.entries;
    this.tombstones += owner.tombstones;
  }
}

/**
 * Whether node `one` loses catalog records before `other`. Absent nodes come first, since they cannot be called, then
 * nodes with more records. Ids break ties, so all nodes keep the same records and no two evict each other in turn.
 */
function makesWayBefore(one: OwnerRecords, other: OwnerRecords, kind: RecordKind): boolean {
  if (one.isAlive !== other.isAlive) return !one.isAlive;
  if (one[kind] !== other[kind]) return one[kind] > other[kind];
  return one.id > other.id;
}
