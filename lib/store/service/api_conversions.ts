import { CellError } from "../../base/mod.ts";
import type {
  Change as StoredChange,
  Condition as StoredCondition,
  KeyValue,
  NumberedRequest,
  Operation as StoredOperation,
  Page,
  RangeOptions,
  Result,
  Selection,
  Settings,
} from "../kv/mod.ts";
import type * as Api from "../role_api.ts";

/** Converts between the types of the role's methods and those of the key-value store. */

const encoder = new TextEncoder();
const decoder = new TextDecoder();
const NUMBERS = ["version", "create_revision", "mod_revision", "lease"] as const;

/**
 * Converts the API's keys to a `Selection`. Throws INVALID_ARGUMENT unless exactly one of a key, a prefix and a range
 * is given.
 */
export function selectionOf({ key, prefix, from, to }: Api.Keys): Selection {
  const ways = [key, prefix, from ?? to].filter((way) => way !== undefined).length;
  if (ways !== 1) {
    const found = ways === 0 ? "none" : `${ways} of them`;
    throw new CellError("INVALID_ARGUMENT", `expected "key", "prefix", or "from" with or without "to"; found ${found}`);
  }
  if (key !== undefined) return { key };
  return prefix === undefined ? { from: from ?? "", to } : { prefix };
}

export function rangeOptionsOf({ limit, reverse, keys_only, after }: Api.RangeRequest): RangeOptions {
  return { limit, isReverse: reverse, keysOnly: keys_only, after };
}

export function numberedRequest(request: Api.RequestNumber | undefined): NumberedRequest | undefined {
  if (request === undefined) return undefined;
  const { session, number, first_open } = request;
  return { session, number, firstOpen: first_open };
}

/** Converts a transaction condition of the API into the store's conditions, one for each field that it compares. */
export function conditionsOf(condition: Api.Condition): StoredCondition[] {
  const { key, is = "equal", exists, value } = condition;
  const conditions: StoredCondition[] = [];
  if (exists !== undefined) conditions.push({ kind: "exists", key, expected: exists });
  if (value !== undefined) conditions.push({ kind: "value", key, is, value: bytesOfValue(value) });
  for (const kind of NUMBERS) {
    const number = condition[kind];
    if (number !== undefined) conditions.push({ kind, key, is, number });
  }
  if (conditions.length > 0) return conditions;
  throw new CellError("INVALID_ARGUMENT", `a condition compares something of "${key}", such as "value" or "exists"`);
}

export function operationOf(operation: Api.Operation): StoredOperation {
  switch (operation.op) {
    case "write":
      return putOf(operation);
    case "delete":
      return { kind: "delete", selection: selectionOf(operation) };
    case "range":
      return { kind: "range", selection: selectionOf(operation), options: rangeOptionsOf(operation) };
  }
}

export function putOf({ key, value, lease = 0 }: Omit<Api.WriteOperation, "op">): StoredOperation {
  return { kind: "put", key, value: bytesOfValue(value), isText: typeof value === "string", lease };
}

export function resultOf(result: Result): Api.OperationResult {
  switch (result.kind) {
    case "put":
      return { op: "write" };
    case "delete":
      return { op: "delete", count: result.count };
    case "range":
      return { op: "range", ...rangeOf(result) };
  }
}

export function rangeOf({ items, count, hasMore }: Page): Api.Range {
  return { items: items.map(itemOf), count, has_more: hasMore };
}

export function itemOf({ key, value, isText, createRevision, modRevision, version, lease }: KeyValue): Api.Item {
  return {
    key,
    value: isText ? decoder.decode(value) : value,
    create_revision: createRevision,
    mod_revision: modRevision,
    version,
    ...(lease === 0 ? {} : { lease }),
  };
}

export function changeOf({ revision, key, entry, previous }: StoredChange, withPrevious: boolean): Api.Change {
  return {
    kind: entry === undefined ? "delete" : "write",
    revision,
    key,
    ...(entry === undefined ? {} : { item: itemOf(entry) }),
    ...(withPrevious && previous !== undefined ? { previous: itemOf(previous) } : {}),
  };
}

export function settingsOf({ bytes_max, history_changes_max, history_bytes_max }: Api.Limits): Partial<Settings> {
  return {
    ...(bytes_max === undefined ? {} : { bytesMax: bytes_max }),
    ...(history_changes_max === undefined ? {} : { historyChangesMax: history_changes_max }),
    ...(history_bytes_max === undefined ? {} : { historyBytesMax: history_bytes_max }),
  };
}

function bytesOfValue(value: Api.Value): Uint8Array {
  return typeof value === "string" ? encoder.encode(value) : value;
}
