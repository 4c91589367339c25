import { endOfPrefix, keyAfter, type StoredKey, storedKey } from "./key.ts";

/** A set of keys: a single key, all keys with a prefix, or the range from `from` up to but excluding `to`. */
export type Selection =
  | { readonly key: string }
  | { readonly prefix: string }
  | { readonly from: string; readonly to?: string | undefined };

/** A range of stored keys, from `from` up to but excluding `end`. An undefined `end` is unbounded. */
export interface Bounds {
  readonly from: StoredKey;
  readonly end: StoredKey | undefined;
}

export function boundsOf(selection: Selection): Bounds {
  if ("key" in selection) {
    const from = storedKey(selection.key);
    return { from, end: keyAfter(from) };
  }
  if ("prefix" in selection) {
    const from = storedKey(selection.prefix);
    return { from, end: endOfPrefix(from) };
  }
  return { from: storedKey(selection.from), end: selection.to === undefined ? undefined : storedKey(selection.to) };
}

export const ALL_KEYS: Bounds = boundsOf({ prefix: "" });

export function isWithin(key: StoredKey, { from, end }: Bounds): boolean {
  return key >= from && (end === undefined || key < end);
}

/** Whether some keys in the bounds begin with a prefix. */
export function overlaps(prefix: StoredKey, { from, end }: Bounds): boolean {
  const prefixEnd = endOfPrefix(prefix);
  return (end === undefined || prefix < end) && (prefixEnd === undefined || prefixEnd > from);
}

/** Whether a key is among the selected ones. */
export function selectsKey(selection: Selection, key: string): boolean {
  return isWithin(storedKey(key), boundsOf(selection));
}

/** Whether some of the selected keys begin with a prefix. */
export function selectsPrefix(selection: Selection, prefix: string): boolean {
  return overlaps(storedKey(prefix), boundsOf(selection));
}
