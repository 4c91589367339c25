import { CellError } from "../../base/mod.ts";
import type { Entry } from "./key_entry.ts";
import type { History } from "./change_history.ts";
import type { Keyspace } from "./keyspace.ts";
import { HELD_REVISIONS_MAX } from "./store_limits.ts";
import { type OrderedItems, OrderedMap } from "./btree/ordered_map.ts";

interface Held {
  readonly revision: number;
  readonly entries: OrderedItems<Entry>;
}

/**
 * Provides the keys as of earlier revisions, for ranges that are read page by page. A revision that is not cached is
 * reconstructed by undoing the history's changes. So any member, even one that has just started, can serve a revision
 * for as long as its changes are kept.
 */
export class PastRevisions {
  /** The cached revisions, most recently used last. */
  #held: Held[] = [];

  constructor(private readonly keyspace: Keyspace, private readonly history: History) {}

  /** Caches a snapshot of the current keys, because more pages of this revision will be read. */
  keep(revision: number): void {
    if (this.#held.at(-1)?.revision !== revision) this.#use({ revision, entries: this.keyspace.hold() });
  }

  /**
   * Returns the entries as of `revision`. `now` is the store's current revision. Throws OUT_OF_RANGE unless all changes
   * since are kept.
   */
  at(revision: number, now: number): OrderedItems<Entry> {
    const oldest = this.history.firstRevision - 1;
    if (revision < oldest || revision > now) {
      throw new CellError(
        "OUT_OF_RANGE",
        `reading at revision ${revision}: the store is at ${now}, and can be read as it was since ${oldest}`,
      );
    }
    if (revision === now) return this.keyspace.entries;
    const held = this.#held.find((held) => held.revision === revision) ?? this.#goBack(revision, now);
    this.#use(held);
    return held.entries;
  }

  /** Drops cached revisions that are older than the history, which would otherwise exceed its memory limits. */
  forgetOld(): void {
    if (this.#held.length === 0) return;
    this.#held = this.#held.filter(({ revision }) => revision >= this.history.firstRevision - 1);
  }

  #goBack(revision: number, now: number): Held {
    const later = this.#held.filter((held) => held.revision > revision);
    const start = later.sort((a, b) => a.revision - b.revision)[0] ?? { revision: now, entries: this.keyspace.hold() };
    const entries = new OrderedMap(start.entries);
    const changes = this.history.since(revision + 1).filter((change) => change.revision <= start.revision);
    for (const { key, previous } of changes.reverse()) {
      if (previous === undefined) entries.delete(key);
      else entries.set(previous);
    }
    return { revision, entries: entries.hold() };
  }

  #use(used: Held): void {
    const others = this.#held.filter(({ revision }) => revision !== used.revision);
    this.#held = [...others, used].slice(-HELD_REVISIONS_MAX);
  }
}
