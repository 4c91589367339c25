import type { Selection } from "./key_selection.ts";
import type { Rule } from "./permissions.ts";
import type { Settings } from "./store_settings.ts";

/** A command for the key-value state machine, as carried by one log entry. */
export interface Command {
  /** The authenticated name of the calling service or node. "" is the store itself, which has all rights. */
  readonly caller: string;
  /** The session and request number, with which the command is applied only once however often it is sent. */
  readonly request?: NumberedRequest | undefined;
  readonly action: Action;
}

/** Identifies a request for deduplication. A client numbers the requests of its session from 1. */
export interface NumberedRequest {
  readonly session: number;
  readonly number: number;
  /** The client's lowest unanswered request number. The store may drop the answers to earlier requests. */
  readonly firstOpen: number;
}

export type Action =
  | Transaction
  | { readonly kind: "grant_lease"; readonly ttlMs: number }
  /** Ends leases and deletes their keys in one revision. Sent by users, and by the leader when leases expire. */
  | { readonly kind: "end_leases"; readonly leases: readonly number[] }
  /** Opens a session. It ends with `lease`, unless that is 0. */
  | { readonly kind: "open_session"; readonly lease: number }
  | { readonly kind: "set_rule"; readonly rule: Rule }
  | { readonly kind: "remove_rule"; readonly prefix: string; readonly caller: string }
  | { readonly kind: "configure"; readonly settings: Partial<Settings> };

/** If all conditions hold, the operations of `success` happen, else those of `failure`: all in one revision. */
export interface Transaction {
  readonly kind: "transaction";
  readonly conditions: readonly Condition[];
  readonly success: readonly Operation[];
  readonly failure: readonly Operation[];
}

/** A transaction's test of one key. For a key that does not exist, all numbers are 0. */
export type Condition =
  | { readonly kind: "exists"; readonly key: string; readonly expected: boolean }
  /** Compares the value bytewise. A missing key is different from every value, and neither less nor greater. */
  | { readonly kind: "value"; readonly key: string; readonly is: Comparison; readonly value: Uint8Array }
  | {
    readonly kind: "version" | "create_revision" | "mod_revision" | "lease";
    readonly key: string;
    readonly is: Comparison;
    readonly number: number;
  };

export type Comparison = "equal" | "different" | "less" | "greater";

export type Operation = PutOperation | DeleteOperation | RangeOperation;

export interface PutOperation {
  readonly kind: "put";
  readonly key: string;
  readonly value: Uint8Array;
  readonly isText: boolean;
  /** The lease to attach the key to. 0 makes the key permanent, even if it had a lease before. */
  readonly lease: number;
}

export interface DeleteOperation {
  readonly kind: "delete";
  readonly selection: Selection;
}

export interface RangeOperation {
  readonly kind: "range";
  readonly selection: Selection;
  readonly options: RangeOptions;
}

/** The paging and ordering options of a range query. */
export interface RangeOptions {
  /** The maximum number of keys to return; 0 only counts them. A page may end earlier at its size limit. */
  readonly limit?: number | undefined;
  /** Whether to return the keys in descending order. */
  readonly isReverse?: boolean | undefined;
  /** Whether to return empty values instead of the real ones. */
  readonly keysOnly?: boolean | undefined;
  /** The key after which to continue: the last key of the previous page. */
  readonly after?: string | undefined;
}
