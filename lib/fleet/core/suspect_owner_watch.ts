import { MS } from "../../base/mod.ts";
import type { FleetMember } from "./fleet_membership.ts";
import type { RecordStore } from "./record_store.ts";
import type { FleetLeases } from "./supervisor_interface.ts";

/** The interval at which the Raft store is asked about the lease of a suspect. */
const POLL_MS = 250 * MS;

/** The dependencies of a `SuspectOwnerWatch`. */
export interface SuspectOwnerWatchOptions {
  readonly leases: FleetLeases;
  /** Makes gossip declare a member failed, if that member is still suspect. */
  failSuspect(node: string): void;
}

/**
 * Declares the owner of a service's data failed once gossip suspects it and its lease has expired. Otherwise the failover
 * would wait for the end of the suspicion, which takes 30 s or more with the preset "wan".
 *
 * A restart, a stall or an election that the lease outlasts changes nothing. Only nodes with a copy of the data ask the
 * store, so the store's load does not grow with the cluster.
 */
export class SuspectOwnerWatch {
  /** When `tick` should next be called. */
  nextAtMs = Infinity;
  #suspects: readonly string[] = [];
  /** The services for which a request to the store is in flight. */
  readonly #asked = new Set<string>();

  constructor(private readonly records: RecordStore, private readonly options: SuspectOwnerWatchOptions) {}

  /** Sets the member list. Returns whether `nextAtMs` has become earlier. */
  setMembers(members: readonly FleetMember[], nowMs: number): boolean {
    this.#suspects = members.filter(({ isSuspect }) => isSuspect).map(({ id }) => id);
    if (this.nextAtMs !== Infinity || this.#watchedServices().length === 0) return false;
    this.nextAtMs = nowMs;
    return true;
  }

  tick(nowMs: number): void {
    if (nowMs < this.nextAtMs) return;
    const services = this.#watchedServices();
    this.nextAtMs = services.length === 0 ? Infinity : nowMs + POLL_MS;
    for (const service of services) this.#check(service);
  }

  /** Returns the services of which this node has a copy; none while no member is suspect. */
  #watchedServices(): string[] {
    if (this.#suspects.length === 0) return [];
    return [...this.records.table.subjects].filter((service) => this.options.leases.copyOf?.(service) !== undefined);
  }

  #check(service: string): void {
    const owner = this.#suspects.find((node) => this.records.table.get("holding", service, node)?.body.hasLease);
    if (owner === undefined || this.#asked.has(service)) return;
    this.#asked.add(service);
    this.options.leases.askIsFree?.(service, (isFree) => {
      this.#asked.delete(service);
      if (isFree) this.options.failSuspect(owner);
    });
  }
}
