import { PageList, type Update } from "./page_list.ts";

/** The number of changes that a map collects in the heap before it writes them to its pages. */
export const HEAP_ENTRIES_MAX = 2048;

/** Turns the values of a `PagedMap` into values of JSON, and back. */
export interface Codec<Value, Stored = unknown> {
  /** Returns undefined if the value has to stay in the heap. Otherwise the map drops the value. */
  encode(value: Value): Stored | undefined;
  decode(stored: Stored, key: string): Value;
}

/** The methods that read a `PagedMap`. */
export type ReadonlyPagedMap<Value extends NonNullable<unknown>> = Pick<
  PagedMap<Value>,
  "size" | "has" | "get" | "keys" | "values"
>;

/**
 * A map with texts as keys, whose memory hardly grows with its size. A value that has left the heap is decoded for each
 * read, so call `set` before changing a value in place, and finish that change before the next `set` or `delete`.
 *
 * An iteration yields each key that the map has from its start to its end, and none that is deleted by then. A map that
 * has never been full keeps the order of insertion. Otherwise the keys are sorted, a path before those below it.
 */
export class PagedMap<Value extends NonNullable<unknown>> {
  /** These values override those in the pages. */
  #heap = new Map<string, Value>();
  /** The keys that only the pages still have. */
  #deleted = new Set<string>();
  #pages: PageList | undefined;
  #size = 0;
  #fullAt = HEAP_ENTRIES_MAX;
  /** A number that grows whenever the pages change. */
  #version = 0;
  /** The last lookup in the pages. Callers ask for one key many times in a row. */
  #last: { readonly key: string; readonly json: string | undefined; readonly version: number } | undefined;

  /**
   * Without `codec`, the values must survive JSON. If a caller has to choose the moment at which values leave the heap,
   * it gets `onFull` before each change of a full map, and calls `pageOut` itself.
   */
  constructor(private readonly codec?: Codec<Value>, private readonly onFull?: () => void) {}

  get size(): number {
    return this.#size;
  }

  /** Whether `pageOut` is due. */
  get isFull(): boolean {
    return this.#heap.size + this.#deleted.size >= this.#fullAt;
  }

  has(key: string): boolean {
    return this.#heap.has(key) || this.#paged(key) !== undefined;
  }

  get(key: string): Value | undefined {
    return this.#heap.get(key) ?? this.#decode(this.#paged(key), key);
  }

  /** Whether `get` returns the object that was set, and not a decoded one. */
  isInHeap(key: string): boolean {
    return this.#heap.has(key);
  }

  /** Lists the values for which `isInHeap` holds. */
  valuesInHeap(): Value[] {
    return [...this.#heap.values()];
  }

  set(key: string, value: Value): void {
    if (!this.#heap.has(key)) {
      this.#makeRoom();
      if (this.#paged(key) === undefined) this.#size++;
      this.#deleted.delete(key);
    }
    this.#heap.set(key, value);
  }

  /** Returns whether the map had the key. */
  delete(key: string): boolean {
    const isPaged = this.#paged(key) !== undefined;
    if (!this.#heap.delete(key) && !isPaged) return false;
    this.#size--;
    if (isPaged) {
      this.#deleted.add(key);
      this.#makeRoom();
    }
    return true;
  }

  clear(): void {
    this.#heap.clear();
    this.#deleted.clear();
    this.#pages?.clear();
    this.#pages = undefined;
    this.#size = 0;
    this.#fullAt = HEAP_ENTRIES_MAX;
    this.#version++;
  }

  /** Returns a map that shares the pages and the values in the heap. */
  clone(): PagedMap<Value> {
    const map = new PagedMap(this.codec);
    map.#heap = new Map(this.#heap);
    map.#deleted = new Set(this.#deleted);
    map.#pages = this.#pages?.clone();
    map.#size = this.#size;
    map.#fullAt = this.#fullAt;
    return map;
  }

  /** Yields the keys that begin with `prefix`, which must end with a whole character. */
  *keys(prefix = ""): Generator<string, void, void> {
    if (this.#pages !== undefined) {
      for (const [key] of this.#walk(prefix)) yield key;
      return;
    }
    // Most maps never have pages, and each batch lists several. `#walk` would make two arrays for each of their keys.
    for (const key of [...this.#heap.keys()]) if (key.startsWith(prefix) && this.has(key)) yield key;
  }

  /** Yields the values of `keys`. */
  *values(prefix = ""): Generator<Value, void, void> {
    for (const [key, json] of this.#walk(prefix)) yield this.#heap.get(key) ?? this.#decode(json, key)!;
  }

  /** Moves all values that can be encoded from the heap to the pages. */
  pageOut(): void {
    const updates = Array.from(this.#deleted, (key): Update => [JSON.stringify(key), undefined]);
    const staying = new Map<string, Value>();
    for (const [key, value] of this.#heap) {
      const stored = this.codec === undefined ? value : this.codec.encode(value);
      if (stored === undefined) staying.set(key, value);
      else updates.push([JSON.stringify(key), JSON.stringify(stored)]);
    }
    (this.#pages ??= new PageList()).update(updates);
    this.#heap = staying;
    this.#deleted = new Set();
    // Each call looks at the values that stay, so the more they are, the rarer it has to be.
    this.#fullAt = HEAP_ENTRIES_MAX + 2 * staying.size;
    this.#version++;
  }

  #makeRoom(): void {
    if (!this.isFull) return;
    if (this.onFull === undefined) this.pageOut();
    else this.onFull();
  }

  #paged(key: string): string | undefined {
    if (this.#pages === undefined || this.#deleted.has(key)) return undefined;
    if (this.#last?.key !== key || this.#last.version !== this.#version) {
      this.#last = { key, json: this.#pages.get(JSON.stringify(key)), version: this.#version };
    }
    return this.#last.json;
  }

  #decode(json: string | undefined, key: string): Value | undefined {
    if (json === undefined) return undefined;
    return this.codec === undefined ? JSON.parse(json) : this.codec.decode(JSON.parse(json), key);
  }

  /** Yields the keys with a prefix. One that is not in the heap at that moment comes with its value in JSON. */
  *#walk(prefix: string): Generator<[key: string, json: string | undefined], void, void> {
    for (const [keys, version] of this.#ranges(prefix)) {
      for (const [key, read] of keys) {
        if (this.#heap.has(key)) yield [key, undefined];
        else if (!this.#deleted.has(key)) {
          const json = read !== undefined && version === this.#version ? read : this.#paged(key);
          if (json !== undefined) yield [key, json];
        }
      }
    }
  }

  /** Yields the keys with a prefix page by page, with the values that the pages had in that version. */
  *#ranges(prefix: string): Generator<[keys: [key: string, json?: string | undefined][], version: number], void, void> {
    const inHeap = [...this.#heap.keys()].filter((key) => key.startsWith(prefix));
    const pages = this.#pages;
    if (pages === undefined) return yield [inHeap.map((key) => [key]), this.#version];
    const start = JSON.stringify(prefix).slice(0, -1);
    const pending = inHeap.map((key) => JSON.stringify(key)).sort().reverse();
    // The position is a key, because pages may be split or dropped while the caller works.
    for (let from: string | undefined = start; from !== undefined;) {
      const { entries, next } = pages.pageAt(from);
      const found: [string, string?][] = [];
      for (const [key, json] of entries) {
        if (!key.startsWith(start)) break;
        while (pending.length > 0 && pending.at(-1)! < key) found.push([JSON.parse(pending.pop()!)]);
        if (pending.at(-1) === key) pending.pop();
        found.push([JSON.parse(key), json]);
      }
      while (pending.length > 0 && (next === undefined || pending.at(-1)! < next)) {
        found.push([JSON.parse(pending.pop()!)]);
      }
      yield [found, this.#version];
      from = next?.startsWith(start) ? next : undefined;
    }
  }
}
