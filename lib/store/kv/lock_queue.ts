import { CellError } from "../../base/mod.ts";
import type { Page } from "./answer.ts";
import type { Transaction } from "./command.ts";
import type { KeyValue } from "./key_entry.ts";
import { orderedName } from "./leases.ts";

/** The place of one that wants a lock, among all that do. */
export interface LockPosition {
  /**
   * Grows with each holder. The holder gives it to whatever it changes, which refuses a smaller one than it has seen: a
   * holder that has lost its lease and does not know it yet does no harm.
   */
  readonly fence: number;
  /** The key that has to go first; undefined for the holder. */
  readonly waitsFor: string | undefined;
}

/**
 * The key under which a lease wants a lock. Locks are keys like others: all that want one are in the range of its prefix,
 * and the key that was created first has it. The others wait, each for the key before its own: when a holder is done, one
 * waiter wakes up and not all of them.
 */
export function lockKey(prefix: string, lease: number): string {
  return `${prefix}${orderedName(lease)}`;
}

/**
 * Puts a lease into the queue of a lock, if it is not there: it may be sent again. Its last result is the queue, for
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
 * Where a key is in a queue of all keys of its prefix; undefined if it is not there: then its lease has ended. Throws
 * RESOURCE_EXHAUSTED at a part of a queue: the holder may be in the rest.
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
