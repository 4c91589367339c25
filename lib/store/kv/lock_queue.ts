import { CellError } from "../../base/mod.ts";
import type { Page } from "./answer.ts";
import type { Transaction } from "./command.ts";
import type { KeyValue } from "./key_entry.ts";
import { orderedName } from "./leases.ts";

/** The prefix of the keys of `cell lock`. */
export const LOCK_KEYS = "lock/";
/** The value of a key of `cell lock` begins with this. The store lets nobody but the holder remove such a key. */
export const COMMAND_HOLDER = "cell lock: ";

/** A client's position in a lock's queue. */
export interface LockPosition {
  /**
   * The fencing token, which increases with each owner. The owner sends it to each resource that it changes, and the
   * resource rejects tokens below the highest that it has seen. So an owner that has unknowingly lost its lease does no
   * harm.
   */
  readonly fence: number;
  /** The key ahead in the queue, which must be deleted first; undefined for the lock's owner. */
  readonly waitsFor: string | undefined;
}

/**
 * Returns the key with which a lease queues for a lock. A lock is a prefix of ordinary keys, and the oldest key owns
 * it. Each waiter watches only the key before its own, so a release wakes only one waiter.
 */
export function lockKey(prefix: string, lease: number): string {
  return `${prefix}${orderedName(lease)}`;
}

/**
 * Returns an idempotent transaction that adds a lease to a lock's queue. Its last result is the queue, for
 * `positionInQueue`.
 */
export function enterQueue(prefix: string, lease: number, value: Uint8Array): Transaction {
  const key = lockKey(prefix, lease);
  const queue = { kind: "range", selection: { prefix }, options: { keysOnly: true } } as const;
  return {
    kind: "transaction",
    conditions: [{ kind: "exists", key, expected: false }],
    success: [{ kind: "put", key, value, isText: true, lease }, queue],
    failure: [queue],
  };
}

/**
 * Returns a key's position in a lock's queue; undefined if the key is missing because its lease has ended. Throws
 * RESOURCE_EXHAUSTED if the page is incomplete, since the owner may be in the rest.
 */
export function positionInQueue(
  { items: queue, count, hasMore }: Pick<Page, "items" | "count" | "hasMore">,
  key: string,
): LockPosition | undefined {
  if (hasMore) {
    throw new CellError("RESOURCE_EXHAUSTED", `${count} want this lock, too many to tell who has it: end some leases`);
  }
  const own = queue.find((item) => item.key === key);
  if (own === undefined) return undefined;
  const before = queue.filter(({ createRevision }) => createRevision < own.createRevision);
  const last = before.reduce<KeyValue | undefined>(
    (a, b) => a === undefined || b.createRevision > a.createRevision ? b : a,
    undefined,
  );
  return { fence: own.createRevision, waitsFor: last?.key };
}
