import type { Code } from "../../base/mod.ts";
import type { KeyValue } from "./key_entry.ts";
import { ENTRY_OVERHEAD_BYTES } from "./store_limits.ts";

/** What a command has led to. */
export type Answer =
  | {
    readonly kind: "transaction";
    /** Whether the conditions held. */
    readonly succeeded: boolean;
    /** The store's revision after the transaction: its own, if it has changed something. */
    readonly revision: number;
    /** One for each operation of the branch that was taken. */
    readonly results: readonly Result[];
  }
  | { readonly kind: "lease"; readonly lease: number; readonly ttlMs: number }
  /** The leases that were there, and how many keys went with them. */
  | {
    readonly kind: "leases_ended";
    readonly leases: readonly number[];
    readonly keys: number;
    readonly revision: number;
  }
  | { readonly kind: "session"; readonly session: number }
  | { readonly kind: "done" }
  /** Nothing was changed. */
  | { readonly kind: "refused"; readonly code: Code; readonly message: string };

export type Result =
  | { readonly kind: "put" }
  /** How many keys were there. */
  | { readonly kind: "delete"; readonly count: number }
  | ({ readonly kind: "range" } & Page);

/** A part of a range. */
export interface Page {
  readonly items: readonly KeyValue[];
  /** All selected keys, on this page or not. */
  readonly count: number;
  /** Whether there are more keys behind the last one. */
  readonly hasMore: boolean;
}

/** The size of an answer in every limit that is given in bytes: about what it takes in memory. */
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
