import type { NodeId } from "./instance_entry.ts";
import { type CatalogRecord, isAbove } from "./signed_record.ts";

/** The two kinds of records, which have separate counts and limits. */
export type RecordKind = "entries" | "tombstones";

/** The kind of a record. */
export function kindOf({ entry }: CatalogRecord): RecordKind {
  return entry === undefined ? "tombstones" : "entries";
}

/** All catalog records of one node, with their counts and combined hash. */
export class OwnerRecords {
  readonly records = new Map<string, CatalogRecord>();
  entries = 0;
  tombstones = 0;
  /** The sums of the high and low halves of all record hashes. Equal sets of records give equal sums, in any order. */
  hashHigh = 0;
  hashLow = 0;
  /** Whether the owner is a member that has neither failed nor left. Only then are its entries visible. */
  isAlive = false;

  /**
   * `goneAtMs` is when the node that owns these records stopped being alive, or when it was first seen without being a
   * member.
   */
  constructor(readonly id: NodeId, public goneAtMs: number) {}

  /** Stores a record, and returns the record that it replaces. */
  put(record: CatalogRecord): CatalogRecord | undefined {
    const previous = this.records.get(record.key);
    if (previous !== undefined) this.remove(previous);
    this.records.set(record.key, record);
    this.#count(record, 1);
    return previous;
  }

  remove(record: CatalogRecord): void {
    this.records.delete(record.key);
    this.#count(record, -1);
  }

  /** Returns the record of this kind with the lowest version. At least one must exist. */
  lowest(kind: RecordKind): CatalogRecord {
    let lowest: CatalogRecord | undefined;
    for (const record of this.records.values()) {
      if (kindOf(record) === kind && (lowest === undefined || isAbove(lowest, record))) lowest = record;
    }
    return lowest!;
  }

  #count(record: CatalogRecord, sign: 1 | -1): void {
    this[kindOf(record)] += sign;
    this.hashHigh = (this.hashHigh + sign * record.hashHigh) >>> 0;
    this.hashLow = (this.hashLow + sign * record.hashLow) >>> 0;
  }
}
