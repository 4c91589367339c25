import type { NodeId, OwnEntry } from "./instance_entry.ts";
import type { CatalogOptions } from "./catalog_options.ts";
import { kindOf, type OwnerRecords } from "./owner_records.ts";
import type { Publisher } from "./publisher.ts";
import type { CatalogRecord } from "./signed_record.ts";
import { RecordStore } from "./record_store.ts";
import type { CatalogCounters } from "./catalog_counters.ts";
import { CatalogView } from "./catalog_view.ts";

/** Keeps the stored records and the index of visible entries consistent with each other. */
export class CatalogState {
  readonly store: RecordStore;
  readonly view = new CatalogView();

  constructor(
    self: NodeId,
    private readonly publisher: Publisher,
    private readonly counters: CatalogCounters,
    private readonly options: CatalogOptions,
  ) {
    this.store = new RecordStore(self, options);
  }

  /** Signs and stores a record of this node. The record is a tombstone if `entry` is undefined. */
  publish(names: { service: string; instance: string }, entry: OwnEntry | undefined, nowMs: number): CatalogRecord {
    const record = this.publisher.make(names, entry, nowMs);
    this.file(this.store.own, record);
    return record;
  }

  /**
   * Republishes this node's records whose versions are too far in the future for other nodes to accept. Returns the new
   * records.
   */
  republishStranded(nowMs: number): CatalogRecord[] {
    const { own } = this.store;
    const stranded = [...own.records.values()].filter(({ version }) => this.publisher.isStranded(version, nowMs));
    return stranded.flatMap((record) => {
      if (record.entry !== undefined) return [this.publish(record, record.entry, nowMs)];
      this.store.remove(own, record);
      return [];
    });
  }

  /** Stores a record and updates the visible entries. Returns false if the record was not kept and replaced nothing. */
  file(owner: OwnerRecords, record: CatalogRecord): boolean {
    const { isKept, bound, dropped } = this.store.put(owner, record);
    for (const { entry } of dropped) if (entry !== undefined) this.view.remove(entry);
    if (isKept && record.entry !== undefined && owner.isAlive) this.view.add(record.entry);
    if (bound !== undefined && kindOf(record) === "entries") this.#noteBound(owner.id, bound, isKept);
    return isKept || dropped.length > 0;
  }

  /** Returns a node's set of catalog records, creating it if needed; undefined if the limit on nodes is reached. */
  admit(node: NodeId, nowMs: number): OwnerRecords | undefined {
    const owner = this.store.admit(node, nowMs);
    if (owner !== undefined) return owner;
    this.counters.refused.owners_full++;
    const { ownersMax } = this.options;
    const message = `the catalog has ${ownersMax} nodes and takes no more: ${node} is not in it`;
    this.counters.report(node, "owners_full", message);
    return undefined;
  }

  /** Makes an owner's entries visible. */
  show(owner: OwnerRecords): void {
    if (owner.isAlive) return;
    owner.isAlive = true;
    for (const { entry } of owner.records.values()) if (entry !== undefined) this.view.add(entry);
  }

  /** Hides an owner's entries, but keeps them for a while. This node's own entries are never hidden. */
  hide(owner: OwnerRecords, nowMs: number): void {
    if (!owner.isAlive || owner === this.store.own) return;
    owner.isAlive = false;
    owner.goneAtMs = nowMs;
    for (const { entry } of owner.records.values()) if (entry !== undefined) this.view.remove(entry);
    if (owner.records.size === 0) this.store.drop(owner);
  }

  #noteBound(node: NodeId, bound: "owner_full" | "full", isKept: boolean): void {
    const { entriesPerOwnerMax, entriesMax } = this.options;
    if (!isKept) this.counters.refused[bound]++;
    const message = bound === "owner_full"
      ? `node ${node} publishes more than ${entriesPerOwnerMax} instances: only its newest are kept`
      : `the catalog is full with ${entriesMax} instances: of the nodes with the most, only the newest are kept`;
    this.counters.report(node, bound, message);
  }
}
