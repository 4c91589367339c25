import { LEASE_MS, SECOND } from "../../base/mod.ts";
import { NUCLEUS } from "../../host/home/mod.ts";
import { changesToEnd, type Lease, type LeasesNow, orderedName } from "./leases.ts";
import { CHANGES_MAX } from "./store_limits.ts";
import { OrderedMap } from "./btree/ordered_map.ts";
import type { Keyed } from "./btree/tree_node.ts";

/** The delay before an expired lease is reported again, in case the command to end it was lost. */
const RETRY_MS = 1 * SECOND;
/** The deadlines of ended leases are dropped when they outnumber the live leases by more than this. */
const ENDED_MAX = 1_000;

/**
 * The fraction of a lease's TTL on which its owner may rely, counted from when it sent the last answered request. The
 * leader waits for the whole TTL, so the two clocks may differ in speed by a quarter.
 */
export const OWNER_SHARE = 0.8;

interface Deadline extends Keyed {
  readonly lease: Lease;
  readonly atMs: number;
  /** Whether the lease has expired and the command that ends it is still pending. */
  readonly isEnding: boolean;
}

/**
 * Decides when leases expire. A leader creates one for each term. All times are from a monotonic clock.
 *
 * Except as said below, every lease gets its full TTL at the start of a term, so none expires early because of a new leader. Keep-alives
 * therefore need no log entry, if the driver follows one rule: **it answers a keep-alive only after a read that began
 * later is confirmed** (`Raft.read`), and only if the lease still exists then. That proves that no other leader had
 * been elected when the keep-alive arrived, so the next leader restarts the TTL at a later time. Without the rule, a
 * partitioned leader would grant time that the new leader does not know of.
 *
 * An agent's lease that is shorter than `LEASE_MS` is timed from `Raft.unledSinceMs` instead. By the same rule no
 * answered keep-alive arrived later, and the election does not add its whole length to the service's failover.
 */
export class LeaseClock {
  /** The deadlines, sorted by time and then by lease. */
  readonly #deadlines = new OrderedMap<Deadline>();
  readonly #byLease = new Map<number, Deadline>();
  /** The highest lease id seen. Ids increase, so any higher id is a new lease. */
  #lastId = 0;

  /** `leases` is the store's live view of its leases. */
  constructor(private readonly leases: LeasesNow, nowMs: number, unledSinceMs: number = nowMs) {
    this.notice(nowMs);
    for (const lease of leases.items()) {
      const isShort = lease.owner === NUCLEUS && lease.ttlMs < LEASE_MS;
      if (isShort) this.#set({ lease, atMs: unledSinceMs + lease.ttlMs, isEnding: false });
    }
  }

  /** The earliest known expiry, when `takeExpired` should be called; Infinity if there are no leases. */
  get nextAtMs(): number {
    return this.#first()?.atMs ?? Infinity;
  }

  /** Starts the timers of new leases. Call it after commands have been applied. */
  notice(nowMs: number): void {
    for (const lease of this.leases.items(orderedName(this.#lastId + 1))) {
      this.#set({ lease, atMs: nowMs + lease.ttlMs, isEnding: false });
      this.#lastId = lease.id;
    }
    if (this.#byLease.size > 2 * this.leases.size + ENDED_MAX) this.#forgetEnded();
  }

  /** Restarts a lease's TTL and returns it; undefined if the lease has ended or is being ended. */
  keepAlive(id: number, nowMs: number): number | undefined {
    this.notice(nowMs);
    const deadline = this.#byLease.get(id);
    if (deadline === undefined || deadline.isEnding || this.leases.get(orderedName(id)) === undefined) return undefined;
    this.#set({ lease: deadline.lease, atMs: nowMs + deadline.lease.ttlMs, isEnding: false });
    return deadline.lease.ttlMs;
  }

  /** How long a lease has to live if nothing keeps it alive; undefined if it has ended. */
  remainingMs(id: number, nowMs: number): number | undefined {
    const deadline = this.#byLease.get(id);
    if (deadline === undefined || this.leases.get(orderedName(id)) === undefined) return undefined;
    return deadline.isEnding ? 0 : Math.max(0, deadline.atMs - nowMs);
  }

  /**
   * Returns expired leases for the leader to end, as many as one command can handle with their keys. Any others stay
   * due for the next call.
   */
  takeExpired(nowMs: number): number[] {
    this.notice(nowMs);
    const expired: number[] = [];
    let changes = 0;
    for (let next; (next = this.#first()) !== undefined && next.atMs <= nowMs;) {
      const { lease } = next;
      if (this.leases.get(lease.key) === undefined) {
        this.#forget(lease.id, next.key);
        continue;
      }
      changes += changesToEnd(lease.id, this.leases);
      if (changes > CHANGES_MAX && expired.length > 0) break;
      this.#set({ lease, atMs: nowMs + RETRY_MS, isEnding: true });
      expired.push(lease.id);
    }
    return expired;
  }

  /** Drops the deadlines of leases that their owners have revoked, which could otherwise stay for a year. */
  #forgetEnded(): void {
    for (const { lease, key } of this.#byLease.values()) {
      if (this.leases.get(lease.key) === undefined) this.#forget(lease.id, key);
    }
  }

  #forget(id: number, key: string): void {
    this.#deadlines.delete(key);
    this.#byLease.delete(id);
  }

  #first(): Deadline | undefined {
    return this.#deadlines.items().next().value ?? undefined;
  }

  #set(deadline: Omit<Deadline, "key">): void {
    const { lease, atMs } = deadline;
    const old = this.#byLease.get(lease.id);
    if (old !== undefined) this.#deadlines.delete(old.key);
    const entry = { key: orderedName(Math.ceil(atMs)) + lease.key, ...deadline };
    this.#byLease.set(lease.id, entry);
    this.#deadlines.set(entry);
  }
}
