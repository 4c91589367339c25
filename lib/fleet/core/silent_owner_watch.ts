import { LEASE_MS, leaseMsIn } from "../../base/mod.ts";
import type { RecordStore } from "./record_store.ts";
import type { FleetLeases } from "./supervisor_interface.ts";

/** The dependencies of a `SilentOwnerWatch`. */
export interface SilentOwnerWatchOptions {
  readonly leases: FleetLeases;
  /** Makes gossip suspect a member, which then has to refute that. */
  suspect(node: string): void;
}

/**
 * Suspects the owner of a service with `failover_after` once its copy on this node has not heard from it for a whole
 * lease. `SuspectOwnerWatch` does the rest. Gossip's own probes take up to 15 s with the preset "wan".
 */
export class SilentOwnerWatch {
  /** When `tick` should next be called. */
  nextAtMs = Infinity;
  /** The services with a short lease. */
  readonly #watched = new Map<string, { readonly leaseMs: number; dueAtMs: number }>();

  constructor(private readonly records: RecordStore, private readonly options: SilentOwnerWatchOptions) {}

  /** Sets the placement conditions of a service, which carry the length of its lease. */
  follow(service: string, conditions: readonly string[], nowMs: number): void {
    const leaseMs = leaseMsIn(conditions);
    if (leaseMs === LEASE_MS) this.#watched.delete(service);
    else if (leaseMs !== this.#watched.get(service)?.leaseMs) {
      this.#watched.set(service, { leaseMs, dueAtMs: nowMs });
      this.nextAtMs = nowMs;
    }
  }

  tick(nowMs: number): void {
    if (nowMs < this.nextAtMs) return;
    this.nextAtMs = Infinity;
    for (const [service, watched] of this.#watched) {
      if (nowMs >= watched.dueAtMs) watched.dueAtMs = nowMs + this.#check(service, watched.leaseMs);
      this.nextAtMs = Math.min(this.nextAtMs, watched.dueAtMs);
    }
  }

  /** Returns the time until the next check. */
  #check(service: string, leaseMs: number): number {
    const silenceMs = this.options.leases.ownerSilenceMs?.(service) ?? 0;
    if (silenceMs < leaseMs) return leaseMs - silenceMs;
    // A live owner that no longer feeds this copy is accused only once.
    if (silenceMs < 2 * leaseMs) {
      for (const { writer, body } of this.records.table.group("holding", service)) {
        if (body.hasLease) this.options.suspect(writer);
      }
    }
    return leaseMs;
  }
}
