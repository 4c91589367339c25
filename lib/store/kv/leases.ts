import { CellError } from "../../base/mod.ts";
import { LEASE_TTL_MS_MAX, LEASE_TTL_MS_MIN, LEASES_MAX } from "./store_limits.ts";
import { type OrderedItems, OrderedMap } from "./btree/ordered_map.ts";
import type { Keyed } from "./btree/tree_node.ts";

/**
 * A lease, which keeps its keys in the store for as long as its owner renews it. `LeaseClock` decides when it expires.
 */
export interface Lease extends Keyed {
  readonly id: number;
  readonly ttlMs: number;
  /** The caller that created the lease. If there are rules, only this caller and admins of all keys may use it. */
  readonly owner: string;
}

/** The number of base-36 digits of 2^53. */
const DIGITS = 11;

/** Encodes a non-negative integer as fixed-width text that sorts in numeric order. */
export function orderedName(number: number): string {
  return number.toString(36).padStart(DIGITS, "0");
}

/**
 * Creates a lease; `count` is the number of existing leases. Throws INVALID_ARGUMENT if its TTL is out of range, and
 * RESOURCE_EXHAUSTED at the limit.
 */
export function newLease({ id, ttlMs, owner }: Omit<Lease, "key">, count: number): Lease {
  if (ttlMs < LEASE_TTL_MS_MIN || ttlMs > LEASE_TTL_MS_MAX) {
    const bounds = `${LEASE_TTL_MS_MIN} to ${LEASE_TTL_MS_MAX} ms`;
    throw new CellError("INVALID_ARGUMENT", `the time of a lease is ${bounds}, found ${ttlMs}`);
  }
  if (count >= LEASES_MAX) {
    throw new CellError("RESOURCE_EXHAUSTED", `there are ${LEASES_MAX} leases already: end some, or share them`);
  }
  return { key: orderedName(id), id, ttlMs, owner };
}

export function noLease(id: number): CellError {
  return new CellError("NOT_FOUND", `there is no lease ${id}, or it has ended: get a new one`);
}

/** An index of the keys attached to each lease, sorted by lease and then by key. */
export class LeasedKeys {
  readonly #names = new OrderedMap<Keyed>();

  add(lease: number, key: string): void {
    this.#names.set({ key: orderedName(lease) + key });
  }

  remove(lease: number, key: string): void {
    this.#names.delete(orderedName(lease) + key);
  }

  count(lease: number): number {
    return this.#names.count(orderedName(lease), orderedName(lease + 1));
  }

  /** The keys of a lease, in order. */
  of(lease: number): string[] {
    const names = this.#names.items(orderedName(lease), orderedName(lease + 1));
    return [...names].map(({ key }) => key.slice(DIGITS));
  }
}

/** All leases by id, with the keys attached to them. */
export class Leases extends OrderedMap<Lease> {
  readonly keys = new LeasedKeys();
}

/** A live, read-only view of `Leases`. */
export type LeasesNow = OrderedItems<Lease> & { readonly keys: Pick<LeasedKeys, "count"> };

/** Returns the number of changes that ending a lease counts as: one per key, plus one for the lease. */
export function changesToEnd(lease: number, { keys }: LeasesNow): number {
  return keys.count(lease) + 1;
}
