import type { Timeline } from "../../../base/sim/mod.ts";
import { type OwnerKey, type StoreReply, type StoreRequest } from "../../../fleet/exactly_one/lease_renewer.ts";
import type { OwnerRecord } from "../../../data/replication/mod.ts";
import type { StoredRecord } from "../../../data/replication/owner_record.ts";

/** The service's two keys in a linearizable store. The simulation of `exactly_one` runs the lease on the real Raft. */
export class SimulatedStore {
  stored: StoredRecord = { store: "first", record: undefined, revision: 0 };
  /** Whether it answers nobody, although its nodes run. */
  isDown = false;
  #key: OwnerKey | undefined;
  #keyEndsAt = 0;
  #leaseMs = 0;
  #revision = 0;

  constructor(private readonly timeline: Timeline) {}

  /** The lease's key. It ends as early as the real one can: no election shortens it. */
  get key(): OwnerKey | undefined {
    return this.timeline.now < this.#keyEndsAt ? this.#key : undefined;
  }

  /** See `askStore`. */
  answer(node: string, request: StoreRequest): StoreReply {
    if (request.kind === "look") return { key: this.key };
    const lease = "lease" in request ? request.lease : ++this.#revision;
    if (request.kind === "claim" && this.key === undefined) {
      this.#key = { lease, fence: lease, owner: node };
      this.#leaseMs = request.leaseMs;
    } else if (this.key?.lease !== lease) return { key: this.key };
    this.#keyEndsAt = request.kind === "revoke" ? 0 : this.timeline.now + this.#leaseMs;
    return { key: this.key, granted: { lease, leaseMs: this.#leaseMs } };
  }

  /** See `RecordStore.swap`. */
  swap(revision: number, record: OwnerRecord): number | undefined {
    if (revision !== this.stored.revision) return undefined;
    this.stored = { ...this.stored, record, revision: ++this.#revision };
    return this.#revision;
  }
}
