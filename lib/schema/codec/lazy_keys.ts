/** An object with very many keys gives them under this symbol, as an iterable that can be read several times. */
export const LAZY_KEYS: unique symbol = Symbol("lazy keys");

/** The own keys of an object, without a list of them all where the object can do without. */
export function keysOf(object: object): Iterable<string> {
  return (object as { [LAZY_KEYS]?: Iterable<string> })[LAZY_KEYS] ?? Object.keys(object);
}

/** Whether an object has `LAZY_KEYS`. */
export function isLazy(object: object): boolean {
  return (object as { [LAZY_KEYS]?: unknown })[LAZY_KEYS] !== undefined;
}

/** The own entries of an object, one at a time. */
export function* lazyEntries(object: object): Generator<[string, unknown]> {
  for (const key of keysOf(object)) yield [key, (object as Record<string, unknown>)[key]];
}
