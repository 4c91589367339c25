import { type StoredKey, textOf } from "./key.ts";
import { ENTRY_OVERHEAD_BYTES } from "./store_limits.ts";

/** The value of a key and its past. Never changed: a new value is a new entry. */
export interface Entry {
  readonly key: StoredKey;
  readonly value: Uint8Array;
  /** Whether the value was given as text, so that it is shown as one. */
  readonly isText: boolean;
  /** The revision since which the key has been there without a break. */
  readonly createRevision: number;
  /** The revision of this value. */
  readonly modRevision: number;
  /** Counts the values since `createRevision`, from 1. */
  readonly version: number;
  /** The key goes when this lease ends; 0 if it has none. */
  readonly lease: number;
}

/** An entry as users see it: its key is a text. */
export type KeyValue = Entry;

/** The size of an entry in every limit that is given in bytes. */
export function sizeOf(entry: Entry | undefined): number {
  return entry === undefined ? 0 : ENTRY_OVERHEAD_BYTES + entry.key.length + entry.value.length;
}

export function keyValueOf(entry: Entry): KeyValue {
  const key = textOf(entry.key);
  return key === entry.key ? entry : { ...entry, key };
}
