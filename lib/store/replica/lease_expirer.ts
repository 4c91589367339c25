import { type KeyValueStore, LeaseClock } from "../kv/mod.ts";

/** Runs a `LeaseClock` while this member leads, with a new clock for each term. */
export class LeaseExpirer {
  #clock: { readonly term: number; readonly store: KeyValueStore; readonly leases: LeaseClock } | undefined;

  /** When a lease may end; Infinity if this member does not lead. */
  get nextAtMs(): number {
    return this.#clock?.leases.nextAtMs ?? Infinity;
  }

  /**
   * Updates the clock and returns the expired leases. `term` is the term in which this member leads, or undefined if it
   * does not. For `unledSinceMs`, see `Raft.unledSinceMs`.
   */
  follow(term: number | undefined, store: KeyValueStore, nowMs: number, unledSinceMs?: number): number[] {
    if (term === undefined) {
      this.#clock = undefined;
      return [];
    }
    if (this.#clock?.term !== term || this.#clock.store !== store) {
      // A second clock in one term does not know the keep-alives that the first one has answered.
      const sinceMs = this.#clock?.term === term ? nowMs : unledSinceMs;
      this.#clock = { term, store, leases: new LeaseClock(store.leases, nowMs, sinceMs) };
    }
    const { leases } = this.#clock;
    leases.notice(nowMs);
    return leases.nextAtMs <= nowMs ? leases.takeExpired(nowMs) : [];
  }

  /** Renews a lease and returns its TTL; undefined if it has ended. */
  keepAlive(lease: number, nowMs: number): number | undefined {
    return this.#clock?.leases.keepAlive(lease, nowMs);
  }

  remainingMs(lease: number, nowMs: number): number | undefined {
    return this.#clock?.leases.remainingMs(lease, nowMs);
  }
}
