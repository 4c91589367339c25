import { PagedMap } from "./paged_map.ts";

/** A set of texts whose memory hardly grows with its size. It iterates like a `PagedMap`. */
export class PagedSet {
  readonly #map = new PagedMap<1>();

  constructor(keys: Iterable<string> = []) {
    for (const key of keys) this.add(key);
  }

  get size(): number {
    return this.#map.size;
  }

  has(key: string): boolean {
    return this.#map.has(key);
  }

  add(key: string): this {
    this.#map.set(key, 1);
    return this;
  }

  /** Returns whether the set had the key. */
  delete(key: string): boolean {
    return this.#map.delete(key);
  }

  clear(): void {
    this.#map.clear();
  }

  isSubsetOf(other: PagedSet): boolean {
    return this.size <= other.size && this.values().every((key) => other.has(key));
  }

  /** See `PagedMap.keys`. */
  values(prefix = ""): Generator<string, void, void> {
    return this.#map.keys(prefix);
  }

  [Symbol.iterator](): Generator<string, void, void> {
    return this.values();
  }
}
