/**
 * Maps an object with very many keys to a repeatable iterable of them, so that no array of all keys is needed. It is a
 * WeakMap because reading a symbol property would run the traps of users' proxies.
 */
export const LAZY_KEYS: WeakMap<object, Iterable<string>> = new WeakMap();

/** Lists that make each item when it is read, because all items together would take too much memory. */
export const LAZY_LISTS: WeakSet<object> = new WeakSet();

/** The own keys of an object. An object in `LAZY_KEYS` gives them without a list of them all. */
export function keysOf(object: object): Iterable<string> {
  return LAZY_KEYS.get(object) ?? Object.keys(object);
}

/** The own entries of an object, one at a time. */
export function* lazyEntries(object: object): Generator<[string, unknown]> {
  for (const key of keysOf(object)) yield [key, (object as Record<string, unknown>)[key]];
}
