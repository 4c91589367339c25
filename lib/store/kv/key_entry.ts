import { type StoredKey, textOf } from "./key.ts";
import { ENTRY_OVERHEAD_BYTES } from "./store_limits.ts";

/** A key with its value and revisions. It is immutable: a write creates a new entry. */
export interface Entry {
  readonly key: StoredKey;
  readonly value: Uint8Array;
  /** Whether the value was given as text, so that it is shown as one. */
  readonly isText: boolean;
  /** The revision at which the key was last created. */
  readonly createRevision: number;
  /** The revision at which the key was last written. */
  readonly modRevision: number;
  /** The number of values that the key has had since `createRevision`, starting at 1. */
  readonly version: number;
  /** The lease whose end deletes the key; 0 for none. */
  readonly lease: number;
}

/** An entry whose key is ordinary text instead of a `StoredKey`, as returned to users. */
export type KeyValue = Entry;

/** Returns the size with which an entry counts against all byte limits. */
export function sizeOf(entry: Entry | undefined): number {
  return entry === undefined ? 0 : ENTRY_OVERHEAD_BYTES + entry.key.length + entry.value.length;
}

export function keyValueOf(entry: Entry): KeyValue {
  const key = textOf(entry.key);
  return key === entry.key ? entry : { ...entry, key };
}
