import { type KeyValueStore, LeaseClock } from "../kv/mod.ts";

/** The leader's clock of the leases: each term has one of its own. */
export class LeaseExpirer {
  #clock: { readonly term: number; readonly store: KeyValueStore; readonly leases: LeaseClock } | undefined;

  /** When a lease may end; Infinity if this member does not lead. */
  get nextAtMs(): number {
    return this.#clock?.leases.nextAtMs ?? Infinity;
  }

  /** Leads in `term` or, if that is undefined, not at all. Gives the leases whose time is over. */
  follow(term: number | undefined, store: KeyValueStore, nowMs: number): number[] {
    if (term === undefined) {
      this.#clock = undefined;
      return [];
    }
    if (this.#clock?.term !== term || this.#clock.store !== store) {
      this.#clock = { term, store, leases: new LeaseClock(store.leases, nowMs) };
    }
    const { leases } = this.#clock;
    leases.notice(nowMs);
    return leases.nextAtMs <= nowMs ? leases.takeExpired(nowMs) : [];
  }

  /** Gives a lease its full time again: tells how much; undefined if it has ended. */
  keepAlive(lease: number, nowMs: number): number | undefined {
    return this.#clock?.leases.keepAlive(lease, nowMs);
  }

  remainingMs(lease: number, nowMs: number): number | undefined {
    return this.#clock?.leases.remainingMs(lease, nowMs);
  }
}
