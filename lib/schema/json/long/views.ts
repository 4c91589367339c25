/**
 * Lazy lists, objects, Sets and Maps, which create their values on access. They support the operations that `fromJson`
 * and the codecs use.
 */
import { LAZY_KEYS, LAZY_LISTS } from "../../codec/mod.ts";
import { KeyIndex } from "./key_index.ts";

/** The members of an object in the order of its text. `index` has each key's last position, which is the one that counts. */
export interface Members {
  readonly count: number;
  readonly index: KeyIndex;
  keyAt(position: number): string;
  valueAt(position: number): unknown;
}

type Convert = (value: unknown, position: number) => unknown;

const objects = new WeakMap<object, Members>();

/** Whether a value is a lazily parsed array or object, from `listView` or `objectView`. */
export function isView(value: unknown): boolean {
  return typeof value === "object" && value !== null && (LAZY_LISTS.has(value) || objects.has(value));
}

/** Returns a lazy array that calls `itemAt` on each access. Its `map` returns another lazy array. */
export function listView(length: number, itemAt: (position: number) => unknown): unknown[] {
  const map = (convert: Convert): unknown[] => listView(length, converted(length, itemAt, convert));
  const values = function* (): Generator<unknown> {
    for (let position = 0; position < length; position++) yield itemAt(position);
  };
  const positionOf = (key: string | symbol): number => typeof key === "string" && key !== "" ? +key : NaN;
  const view = new Proxy<unknown[]>([], {
    get(array, key): unknown {
      const position = positionOf(key);
      if (position < length) return itemAt(position);
      return key === "length"
        ? length
        : key === "map"
        ? map
        : key === Symbol.iterator
        ? values
        : Reflect.get(array, key);
    },
    has: (array, key) => positionOf(key) < length || key in array,
    getOwnPropertyDescriptor: (array, key) =>
      positionOf(key) < length
        ? descriptorOf(() => itemAt(positionOf(key)))
        : Reflect.getOwnPropertyDescriptor(array, key),
  });
  LAZY_LISTS.add(view);
  return view;
}

/** Returns a lazy object, without a prototype, that reads each property from `members` on access. */
export function objectView(members: Members): Record<string, unknown> {
  const { index, keyAt, valueAt } = members;
  // Cache the last key, since a codec reads each key's value right after iterating to it.
  let lastKey: string | undefined = undefined;
  let lastPosition: number = -1;
  const positionOf = (key: string | symbol): number =>
    key === lastKey ? lastPosition : typeof key === "string" ? index.get(key) : -1;
  const keys = {
    [Symbol.iterator]: () => positionsOf(members).map((position) => lastKey = keyAt(lastPosition = position)),
  };
  const view = new Proxy<Record<string, unknown>>(Object.create(null), {
    get(_, key): unknown {
      const position = positionOf(key);
      return position !== -1 ? valueAt(position) : undefined;
    },
    has: (_, key) => positionOf(key) !== -1,
    ownKeys: () => [...keys],
    getOwnPropertyDescriptor: (_, key) =>
      positionOf(key) === -1 ? undefined : descriptorOf(() => valueAt(positionOf(key))),
  });
  objects.set(view, members);
  LAZY_KEYS.set(view, keys);
  return view;
}

/** The view of an object with each value converted. Throws what `convert` throws. */
export function convertedObject(
  view: object,
  convert: (value: unknown, key: string) => unknown,
): Record<string, unknown> {
  const members = objects.get(view)!;
  const convertAt: Convert = (value, position) =>
    counts(members, position) ? convert(value, members.keyAt(position)) : undefined;
  return objectView({ ...members, valueAt: converted(members.count, members.valueAt, convertAt) });
}

/**
 * Returns a lazy Map over a lazy object or a lazy list of pairs. It does not detect duplicate keys; the receiver's
 * decoder refuses them.
 */
export function mapView(
  view: object,
  convert: (key: unknown, value: unknown) => [unknown, unknown],
): Map<unknown, unknown> {
  const isPairs = Array.isArray(view);
  const source = isPairs
    ? view.map(([key, value]) => convert(key, value))
    : convertedObject(view, (value, key) => convert(key, value));
  const members = objects.get(source);
  const entries = (): IteratorObject<[unknown, unknown]> =>
    members === undefined
      ? Iterator.from(source as [unknown, unknown][])
      : positionsOf(members).map(members.valueAt) as never;
  return Object.defineProperties(new Map(), {
    size: { value: isPairs ? view.length : members!.index.size },
    keys: { value: () => entries().map(([key]) => key) },
    [Symbol.iterator]: { value: entries },
  });
}

/** Returns a lazy Set over a lazy array. As in any Set, equal primitives count once, and objects are all distinct. */
export function setView(items: readonly unknown[]): Set<unknown> {
  const usual = new KeyIndex();
  const others = new KeyIndex();
  const isNew = (item: unknown): boolean =>
    typeof item === "string" || typeof item === "number"
      ? usual.set(item, 0)
      : typeof item === "object" && item !== null || others.set(String(item), 0);
  const isRepeated = new Uint8Array(items.length);
  let position = 0;
  let size = 0;
  for (const item of items) {
    if (isNew(item)) size++;
    else isRepeated[position] = 1;
    position++;
  }
  const values = () => Iterator.from(items).filter((_, position) => isRepeated[position] === 0);
  return Object.defineProperties(new Set(), { size: { value: size }, [Symbol.iterator]: { value: values } });
}

/**
 * Returns a function that converts the value at a position on each access. All values are also converted once up front,
 * so that errors are thrown now. Nested lazy values are cached, or each level of nesting would double the work.
 */
function converted(
  count: number,
  valueAt: (position: number) => unknown,
  convert: Convert,
): (position: number) => unknown {
  const kept = new Map<number, unknown>();
  for (let position = 0; position < count; position++) {
    const value = valueAt(position);
    const result = convert(value, position);
    if (isView(value)) kept.set(position, result);
  }
  return (position) => kept.size > 0 && kept.has(position) ? kept.get(position) : convert(valueAt(position), position);
}

function* positionsOf(members: Members): Generator<number> {
  for (let position = 0; position < members.count; position++) if (counts(members, position)) yield position;
}

function counts({ count, index, keyAt }: Members, position: number): boolean {
  return index.size === count || index.get(keyAt(position)) === position;
}

function descriptorOf(get: () => unknown): PropertyDescriptor {
  return { get, enumerable: true, configurable: true };
}
