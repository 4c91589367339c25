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
  readonly #leases = new Map<number, { readonly leaseMs: number; endsAt: number }>();
  #revision = 0;

  constructor(private readonly timeline: Timeline) {}

  /** The lease's key. It ends as early as the real one can: no election shortens it. */
  get key(): OwnerKey | undefined {
    return this.#key && this.#isAlive(this.#key.lease) ? this.#key : undefined;
  }

  /** See `askStore`. */
  answer(node: string, request: StoreRequest): StoreReply {
    switch (request.kind) {
      case "look":
        return { key: this.key };
      case "grant":
      case "claim": {
        const { leaseMs } = request;
        const lease = ++this.#revision;
        this.#leases.set(lease, { leaseMs, endsAt: this.timeline.now + leaseMs });
        if (request.kind === "claim") this.#key = this.key ?? { lease, fence: lease, owner: node };
        return { key: this.key, granted: { lease, leaseMs } };
      }
      case "renew": {
        const { lease, keyFence } = request;
        if (!this.#isAlive(lease)) return { key: this.key };
        const kept = this.#leases.get(lease)!;
        kept.endsAt = this.timeline.now + kept.leaseMs;
        if (this.key?.owner === node && this.key.fence === keyFence) this.#key = { ...this.key, lease };
        return { key: this.key, granted: { lease, leaseMs: kept.leaseMs } };
      }
      case "revoke":
        if (this.key?.lease === request.lease) this.#leases.delete(request.lease);
        return { key: this.key };
    }
  }

  /** See `RecordStore.swap`. */
  swap(revision: number, record: OwnerRecord): number | undefined {
    if (revision !== this.stored.revision) return undefined;
    this.stored = { ...this.stored, record, revision: ++this.#revision };
    return this.#revision;
  }

  #isAlive(lease: number): boolean {
    return this.timeline.now < (this.#leases.get(lease)?.endsAt ?? 0);
  }
}
