import { CellError } from "../../base/mod.ts";
import { LEASE_TTL_MS_MAX, LEASE_TTL_MS_MIN, LEASES_MAX } from "./store_limits.ts";
import { type OrderedItems, OrderedMap } from "./btree/ordered_map.ts";
import type { Keyed } from "./btree/tree_node.ts";

/** A promise to keep some keys as long as their owner is heard. When it ends is not decided here: see `LeaseClock`. */
export interface Lease extends Keyed {
  readonly id: number;
  readonly ttlMs: number;
  /** The caller that got it. While there are rules, only this one and admins of all keys may use it. */
  readonly owner: string;
}

/** 2^53 has so many digits in base 36. */
const DIGITS = 11;

/** A text for a whole number: texts have the order of their numbers. */
export function orderedName(number: number): string {
  return number.toString(36).padStart(DIGITS, "0");
}

/** A lease as it is kept, beside `count` others. Throws INVALID_ARGUMENT if its time is out of bounds. */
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

/** Which keys go with which lease: the order is by lease, then by key. */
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

/** All leases by id, and the keys that go with them. */
export class Leases extends OrderedMap<Lease> {
  readonly keys = new LeasedKeys();
}

/** The same for reading: it changes with the store. */
export type LeasesNow = OrderedItems<Lease> & { readonly keys: Pick<LeasedKeys, "count"> };

/** What the end of a lease adds to the changes of a command: its keys, and the lease itself. */
export function changesToEnd(lease: number, { keys }: LeasesNow): number {
  return keys.count(lease) + 1;
}
