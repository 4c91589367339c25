import type { Code } from "../../base/mod.ts";
import type { KeyValue } from "./key_entry.ts";
import { ENTRY_OVERHEAD_BYTES } from "./store_limits.ts";

/** The result of applying a command to the store. */
export type Answer =
  | {
    readonly kind: "transaction";
    /** Whether the conditions held. */
    readonly succeeded: boolean;
    /** The store's revision after the transaction. It is a new revision only if the transaction changed a key. */
    readonly revision: number;
    /** One result for each operation of the branch that ran. */
    readonly results: readonly Result[];
  }
  | { readonly kind: "lease"; readonly lease: number; readonly ttlMs: number }
  /** The leases that existed and were ended, and the number of keys deleted with them. */
  | {
    readonly kind: "leases_ended";
    readonly leases: readonly number[];
    readonly keys: number;
    readonly revision: number;
  }
  | { readonly kind: "session"; readonly session: number }
  | { readonly kind: "done" }
  /** The command was rejected, and changed nothing. */
  | { readonly kind: "refused"; readonly code: Code; readonly message: string };

export type Result =
  | { readonly kind: "put" }
  /** The result of a delete: the number of keys deleted. */
  | { readonly kind: "delete"; readonly count: number }
  | ({ readonly kind: "range" } & Page);

/** One page of a range query's result. */
export interface Page {
  readonly items: readonly KeyValue[];
  /** The total number of selected keys, on this page or not. */
  readonly count: number;
  /** Whether more keys follow this page. */
  readonly hasMore: boolean;
}

/** Returns an answer's approximate size in memory, with which it counts against byte limits. */
export function answerBytes(answer: Answer): number {
  if (answer.kind === "refused") return ENTRY_OVERHEAD_BYTES + answer.message.length;
  if (answer.kind === "leases_ended") return ENTRY_OVERHEAD_BYTES + 8 * answer.leases.length;
  if (answer.kind !== "transaction") return ENTRY_OVERHEAD_BYTES;
  return answer.results.reduce((sum, result) => sum + resultBytes(result), ENTRY_OVERHEAD_BYTES);
}

export function resultBytes(result: Result): number {
  if (result.kind !== "range") return 16;
  return result.items.reduce((sum, { key, value }) => sum + ENTRY_OVERHEAD_BYTES + key.length + value.length, 16);
}
