import { LEASE_MS_MIN } from "../../base/mod.ts";
import type { RecordStore } from "./record_store.ts";
import type { FleetLeases } from "./supervisor_interface.ts";

/** The dependencies of a `SilentOwnerWatch`. */
export interface SilentOwnerWatchOptions {
  readonly leases: FleetLeases;
  /** Makes gossip suspect a member, which then has to refute that. */
  suspect(node: string): void;
}

/**
 * Suspects the owner of a service's data once its copy on this node has not heard from it for the shortest lease.
 * `SuspectOwnerWatch` does the rest. Gossip's own probes take up to 15 s with the preset "wan".
 */
export class SilentOwnerWatch {
  /** When `tick` should next be called. */
  nextAtMs = Infinity;
  /** The time of the next check, by service. */
  readonly #dueAtMs = new Map<string, number>();

  constructor(private readonly records: RecordStore, private readonly options: SilentOwnerWatchOptions) {}

  /** Begins or ends the watch of a service. */
  follow(service: string, hasCopies: boolean, nowMs: number): void {
    if (!hasCopies) this.#dueAtMs.delete(service);
    else if (!this.#dueAtMs.has(service)) {
      this.#dueAtMs.set(service, nowMs);
      this.nextAtMs = nowMs;
    }
  }

  tick(nowMs: number): void {
    if (nowMs < this.nextAtMs) return;
    for (const [service, dueAtMs] of this.#dueAtMs) {
      if (nowMs >= dueAtMs) this.#dueAtMs.set(service, nowMs + this.#check(service));
    }
    this.nextAtMs = Math.min(...this.#dueAtMs.values());
  }

  /** Returns the time until the next check. */
  #check(service: string): number {
    const silenceMs = this.options.leases.ownerSilenceMs?.(service) ?? 0;
    if (silenceMs < LEASE_MS_MIN) return LEASE_MS_MIN - silenceMs;
    // A live owner that no longer feeds this copy is accused only once.
    if (silenceMs < 2 * LEASE_MS_MIN) {
      for (const { writer, body } of this.records.table.group("holding", service)) {
        if (body.hasLease) this.options.suspect(writer);
      }
    }
    return LEASE_MS_MIN;
  }
}
