import { SECOND } from "../../base/mod.ts";
import { changesToEnd, type Lease, type LeasesNow, orderedName } from "./leases.ts";
import { CHANGES_MAX } from "./store_limits.ts";
import { OrderedMap } from "./btree/ordered_map.ts";
import type { Keyed } from "./btree/tree_node.ts";

/** The command that ends a lease may get lost: then it is due again. */
const RETRY_MS = 1 * SECOND;
/** So many leases may be remembered that have ended. */
const ENDED_MAX = 1_000;

/**
 * The share of its time for which the holder of a lease may rely on it, counted from when it sent the request that was
 * answered. The leader waits for the whole time, by its own clock: the two may differ in speed by a quarter.
 */
export const OWNER_SHARE = 0.8;

interface Deadline extends Keyed {
  readonly lease: Lease;
  readonly atMs: number;
  /** Whether the command to end it is under way. */
  readonly isEnding: boolean;
}

/**
 * Decides when leases end. A leader makes one when its term begins, and drops it with the term. All times come from one
 * clock that never goes back.
 *
 * Every lease has its full time anew then, so none ends early because of a new leader. And so a lease can be kept alive
 * without an entry in the log, if the driver follows one rule: **it answers a keep-alive only after a read that began
 * later was confirmed** (`Raft.read`), and if the lease is still there then. That proves that no other leader had been
 * elected when the keep-alive came: the next one gives the lease its full time from a later moment. Without that, a
 * leader that is cut off would promise time that the new one does not know of.
 */
export class LeaseClock {
  /** By time, then by lease. */
  readonly #deadlines = new OrderedMap<Deadline>();
  readonly #byLease = new Map<number, Deadline>();
  /** Leases have growing ids: those behind this one are new. */
  #lastId = 0;

  /** `leases` are those of the store, which change with it. */
  constructor(private readonly leases: LeasesNow, nowMs: number) {
    this.notice(nowMs);
  }

  /** When `takeExpired` has something to do, as far as is known; Infinity if there are no leases. */
  get nextAtMs(): number {
    return this.#first()?.atMs ?? Infinity;
  }

  /** Begins to count the time of new leases: to be called after commands were applied. */
  notice(nowMs: number): void {
    for (const lease of this.leases.items(orderedName(this.#lastId + 1))) {
      this.#set({ lease, atMs: nowMs + lease.ttlMs, isEnding: false });
      this.#lastId = lease.id;
    }
    if (this.#byLease.size > 2 * this.leases.size + ENDED_MAX) this.#forgetEnded();
  }

  /** Gives a lease its full time again: tells how much; undefined if the lease has ended or is about to. */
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
   * Leases whose time is over, as many as one command ends with their keys: the leader proposes it. The others follow at
   * once.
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

  /** Leases that were ended by their owners leave a deadline behind that may be a year away. */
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
