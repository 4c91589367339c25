import { CellError, compareBytes } from "../../base/mod.ts";
import { type Answer, type Result, resultBytes } from "./answer.ts";
import type { RevisionWriteBatch } from "./revision_write_batch.ts";
import type { Comparison, Condition, Operation, Transaction } from "./command.ts";
import type { Entry } from "./key_entry.ts";
import { storedKey, validKey } from "./key.ts";
import type { Keyspace } from "./keyspace.ts";
import { ANSWER_BYTES_MAX, CHANGES_MAX } from "./store_limits.ts";
import { readRangePage } from "./read_range_page.ts";
import { boundsOf } from "./key_selection.ts";

/**
 * Runs a transaction. `assertLease` must throw if the client may not use a lease. Throws a `CellError` if any operation
 * fails; the caller must then undo `changes`.
 */
export function runTransaction(
  keyspace: Keyspace,
  changes: RevisionWriteBatch,
  assertLease: (lease: number) => void,
  { conditions, success, failure }: Transaction,
): Omit<Extract<Answer, { kind: "transaction" }>, "revision"> {
  const succeeded = conditions.every((condition) => holds(condition, keyspace.get(storedKey(condition.key))));
  const results: Result[] = [];
  let bytes = 0;
  for (const operation of succeeded ? success : failure) {
    const result = run(keyspace, changes, assertLease, operation);
    bytes += resultBytes(result);
    if (bytes > ANSWER_BYTES_MAX) {
      throw new CellError(
        "RESOURCE_EXHAUSTED",
        `the answer has more than ${ANSWER_BYTES_MAX} bytes: read less at a time`,
      );
    }
    results.push(result);
  }
  return { kind: "transaction", succeeded, results };
}

function run(
  keyspace: Keyspace,
  changes: RevisionWriteBatch,
  assertLease: (lease: number) => void,
  operation: Operation,
): Result {
  switch (operation.kind) {
    case "put": {
      const { key, value, isText, lease } = operation;
      if (lease !== 0) assertLease(lease);
      const isAdded = lease !== 0 && keyspace.get(storedKey(key))?.lease !== lease;
      if (isAdded && keyspace.countOf(lease) >= CHANGES_MAX) {
        throw new CellError("RESOURCE_EXHAUSTED", `lease ${lease} has ${CHANGES_MAX} keys already: use a second one`);
      }
      changes.assertHeadroom(1);
      changes.put(validKey(key), value, isText, lease);
      return { kind: "put" };
    }
    case "delete":
      return { kind: "delete", count: deleteAll(keyspace, changes, operation) };
    case "range":
      return { kind: "range", ...readRangePage(keyspace.entries, operation.selection, operation.options) };
  }
}

function deleteAll(
  keyspace: Keyspace,
  changes: RevisionWriteBatch,
  operation: Extract<Operation, { kind: "delete" }>,
): number {
  const { from, end } = boundsOf(operation.selection);
  const count = keyspace.entries.count(from, end);
  changes.assertHeadroom(count);
  const keys = [...keyspace.entries.items(from, end)].map(({ key }) => key);
  for (const key of keys) changes.delete(key);
  return count;
}

/** Whether a condition is true of an entry. */
export function holds(condition: Condition, entry: Entry | undefined): boolean {
  switch (condition.kind) {
    case "exists":
      return (entry !== undefined) === condition.expected;
    case "value":
      if (entry === undefined) return condition.is === "different";
      return isTrue(condition.is, compareBytes(entry.value, condition.value));
    case "version":
      return isTrue(condition.is, (entry?.version ?? 0) - condition.number);
    case "create_revision":
      return isTrue(condition.is, (entry?.createRevision ?? 0) - condition.number);
    case "mod_revision":
      return isTrue(condition.is, (entry?.modRevision ?? 0) - condition.number);
    case "lease":
      return isTrue(condition.is, (entry?.lease ?? 0) - condition.number);
  }
}

function isTrue(comparison: Comparison, difference: number): boolean {
  switch (comparison) {
    case "equal":
      return difference === 0;
    case "different":
      return difference !== 0;
    case "less":
      return difference < 0;
    case "greater":
      return difference > 0;
  }
}
