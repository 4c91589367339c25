import { CellError } from "../../../base/mod.ts";
import type { Change, KeyValue, KeyValueStore } from "../mod.ts";
import type { RetryingClient } from "./retrying_client.ts";

const PAUSE_MS_MAX = 40;
const ALL = { prefix: "" };

/**
 * Follows all keys from member to member, and keeps its own copy of them. Every change tells what was there before, so
 * one that is missing or comes twice does not fit.
 */
export class WatchChecker {
  /** Changes that were seen. */
  seen = 0;
  readonly #keys = new Map<string, KeyValue>();
  /** Where the watch goes on; undefined before the keys were listed. */
  #next: number | undefined;

  constructor(private readonly client: RetryingClient) {
    this.#goOn();
  }

  /** With everything that has happened, the copy is the same as the store. */
  check(store: KeyValueStore): void {
    this.#follow(store);
    const { items } = store.range("", ALL);
    const isSame = ({ key, modRevision }: KeyValue) => this.#keys.get(key)?.modRevision === modRevision;
    if (items.length !== this.#keys.size || !items.every(isSame)) {
      throw new Error(`watch completeness: a watch knows ${this.#keys.size} keys, and the store has ${items.length}`);
    }
  }

  #goOn(): void {
    const { timeline, chance } = this.client.group;
    timeline.after(chance.next() * PAUSE_MS_MAX, () => {
      this.client.read((store) => {
        this.#follow(store);
        this.#goOn();
      });
    });
  }

  #follow(store: KeyValueStore): void {
    if (this.#next === undefined) this.#list(store);
    try {
      const { changes, next } = store.changes("", ALL, this.#next!);
      for (const change of changes) this.#take(change);
      this.#next = next;
    } catch (error) {
      if (!(error instanceof CellError) || error.code !== "OUT_OF_RANGE") throw error;
      this.#list(store);
    }
  }

  #list(store: KeyValueStore): void {
    const { items, revision } = store.range("", ALL);
    this.#keys.clear();
    for (const item of items) this.#keys.set(item.key, item);
    this.#next = revision + 1;
  }

  #take({ revision, key, entry, previous }: Change): void {
    const known = this.#keys.get(key)?.modRevision;
    if (known !== previous?.modRevision) {
      throw new Error(
        `watch completeness: revision ${revision} changes ${key} of ${previous?.modRevision}, not ${known}`,
      );
    }
    if (entry === undefined) this.#keys.delete(key);
    else this.#keys.set(key, entry);
    this.seen++;
  }
}
