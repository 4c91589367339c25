import { CellError, MS } from "../../base/mod.ts";
import type { Condition, Item, Operation, OperationResult } from "../role_api.ts";
import type { StoreClient } from "./store_client.ts";

/**
 * The initial backoff after a conflict with another client. The client waits a random fraction of it, and it grows with
 * each attempt.
 */
const PAUSE_MS = 5 * MS;
const PAUSE_MS_MAX = 200 * MS;

/** An operation that adds to the integer that a key stores as text. A missing key counts as 0. */
export interface Addition {
  op: "add";
  key: string;
  by: bigint;
}

export type CountingOperation = Operation | Addition;

/** The result of `runCounterTransaction`. `sums` has the new value of each key that was added to. */
export interface Counted {
  succeeded: boolean;
  revision: number;
  results: OperationResult[];
  sums: ReadonlyMap<string, bigint>;
}

/** A transaction that may contain additions. If it does, `else` must be empty. */
export interface CountingTxn {
  if: readonly Condition[];
  then: readonly CountingOperation[];
  else: readonly Operation[];
}

/**
 * Runs a transaction that may contain additions, atomically in one revision. Throws FAILED_PRECONDITION if a key to add
 * to does not hold an integer.
 */
export async function runCounterTransaction(client: StoreClient, txn: CountingTxn): Promise<Counted> {
  const { if: conditions, then: operations } = txn;
  const keys = operations.flatMap((operation) => operation.op === "add" ? [operation.key] : []);
  let [items] = await Promise.all([
    Promise.all(keys.map((key) => client.read({ key }))),
    client.openSession(),
  ]);
  for (let pauseMs = PAUSE_MS;; pauseMs = Math.min(2 * pauseMs, PAUSE_MS_MAX)) {
    const known = new Map(keys.map((key, index) => [key, items[index] ?? null]));
    const sums = new Map<string, bigint>();
    const { succeeded, revision, results } = await client.txn({
      if: [...conditions, ...keys.map((key) => ({ key, mod_revision: revisionOf(known.get(key)) }))],
      then: operations.map((operation) => {
        if (operation.op !== "add") return operation;
        const { key, by } = operation;
        const item = known.get(key) ?? null;
        const sum = numberOf(key, item) + by;
        sums.set(key, sum);
        return { op: "write", key, value: String(sum), ...(item?.lease === undefined ? {} : { lease: item.lease }) };
      }),
      else: keys.length === 0 ? [...txn.else] : keys.map((key) => ({ op: "range", key })),
    });
    if (succeeded || keys.length === 0) return { succeeded, revision, results, sums };
    const now = results.map(({ items: [item] = [] }) => item ?? null);
    const isUnchanged = now.every((item, index) => revisionOf(item) === revisionOf(items[index]));
    // If no counter has changed, it was one of the caller's conditions that failed.
    if (isUnchanged) return { succeeded, revision, results: [], sums: new Map() };
    items = now;
    await Bun.sleep(Math.random() * pauseMs);
  }
}

function revisionOf(item: Item | null | undefined): number {
  return item?.mod_revision ?? 0;
}

function numberOf(key: string, item: Item | null): bigint {
  if (item === null) return 0n;
  const { value } = item;
  if (typeof value === "string" && /^\s*-?\d+\s*$/.test(value)) return BigInt(value);
  const found = typeof value === "string" ? `"${value.slice(0, 40)}"` : "bytes";
  throw new CellError("FAILED_PRECONDITION", `adding to "${key}": expected a whole number there, found ${found}`);
}
