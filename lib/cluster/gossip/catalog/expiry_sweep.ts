import { SECOND } from "../../../base/mod.ts";
import { OWNER_GONE_MS, TOMBSTONE_MS } from "./catalog_options.ts";
import type { OwnerRecords } from "./owner_records.ts";
import type { RecordStore } from "./record_store.ts";

/** The interval between scans for expired records. Records take hours to expire. */
export const SWEEP_INTERVAL_MS = 10 * SECOND;

/** Deletes expired tombstones from the catalog, and the entries of nodes that have been gone too long. */
export class ExpirySweep {
  /** The time of the next sweep. */
  nextAtMs = 0;

  constructor(private readonly store: RecordStore) {}

  run(nowMs: number): void {
    const isSetBack = this.nextAtMs > nowMs + SWEEP_INTERVAL_MS;
    if (nowMs < this.nextAtMs && !isSetBack) return;
    this.nextAtMs = nowMs + SWEEP_INTERVAL_MS;
    for (const owner of this.store.owners.values()) this.#sweepOwner(owner, nowMs);
  }

  #sweepOwner(owner: OwnerRecords, nowMs: number): void {
    if (!owner.isAlive) {
      owner.goneAtMs = Math.min(owner.goneAtMs, nowMs);
      if (nowMs - owner.goneAtMs >= OWNER_GONE_MS) return this.store.drop(owner);
    }
    if (owner.tombstones === 0) return;
    const oldest = nowMs - TOMBSTONE_MS;
    for (const record of owner.records.values()) {
      if (record.entry === undefined && record.version < oldest) this.store.remove(owner, record);
    }
  }
}
