import type { Selection } from "./key_selection.ts";
import type { Rule } from "./permissions.ts";
import type { Settings } from "./store_settings.ts";

/** An entry of the log for this state machine. */
export interface Command {
  /**
   * The service or node that asks, by the name that its connection has proved; "" is the store itself, which may do
   * everything.
   */
  readonly caller: string;
  /** Makes the command happen once, however often it is sent. */
  readonly request?: NumberedRequest | undefined;
  readonly action: Action;
}

/** A client numbers the requests of its session from 1. */
export interface NumberedRequest {
  readonly session: number;
  readonly number: number;
  /** The client has the answers of all requests before this one: they need not be kept. */
  readonly firstOpen: number;
}

export type Action =
  | Transaction
  | { readonly kind: "grant_lease"; readonly ttlMs: number }
  /** Ends leases and deletes their keys, all in one revision: for users, and for the leader when their time is over. */
  | { readonly kind: "end_leases"; readonly leases: readonly number[] }
  /** A session may depend on a lease and end with it; 0 if it doesn't. */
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

/** Compares one key with something known. Of a key that doesn't exist, all numbers are 0. */
export type Condition =
  | { readonly kind: "exists"; readonly key: string; readonly expected: boolean }
  /** By bytes. The value of a key that doesn't exist differs from all, and is neither less nor greater. */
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
  /** The key goes with this lease; 0: it stays, also when it had a lease before. */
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

/** Which of the selected keys are given, and how. */
export interface RangeOptions {
  /** So many at most; 0 only counts. A page may end earlier, by its size. */
  readonly limit?: number | undefined;
  /** The last key first. */
  readonly isReverse?: boolean | undefined;
  /** Without values: these are empty. */
  readonly keysOnly?: boolean | undefined;
  /** Goes on behind this key: the last one of the page before. */
  readonly after?: string | undefined;
}
