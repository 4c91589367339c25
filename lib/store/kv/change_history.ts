import { CellError } from "../../base/mod.ts";
import { type Entry, sizeOf } from "./key_entry.ts";
import type { StoredKey } from "./key.ts";
import { BATCH_BYTES_MAX, ENTRY_OVERHEAD_BYTES } from "./store_limits.ts";
import { FifoQueue } from "./fifo_queue.ts";
import { type Bounds, isWithin } from "./key_selection.ts";
import type { Settings } from "./store_settings.ts";

/** The change of one key in one revision. */
export interface Change {
  readonly revision: number;
  readonly key: StoredKey;
  /** The key's new entry; undefined if the key was deleted. */
  readonly entry: Entry | undefined;
  /** The key's previous entry; undefined if the key did not exist. */
  readonly previous: Entry | undefined;
}

/** A batch of changes for a watch. */
export interface ChangeBatch {
  readonly changes: readonly Change[];
  /** The revision at which to continue. All earlier revisions have been scanned. */
  readonly next: number;
}

/**
 * The store's recent changes, in whole revisions. Trimming depends only on the commands, so every member keeps the same
 * history.
 */
export class History {
  #changes = new FifoQueue<Change>();
  #bytes = 0;

  /** `oldestRevision` is the first revision whose changes are all kept. */
  constructor(private oldestRevision = 1) {}

  /** Every change from this revision on is kept. */
  get firstRevision(): number {
    return this.oldestRevision;
  }

  /** Clears the history, so that it starts after `revision`, which must be the store's latest. */
  beginAfter(revision: number): void {
    this.#changes = new FifoQueue();
    this.#bytes = 0;
    this.oldestRevision = revision + 1;
  }

  /** Adds the changes of one revision. */
  add(changes: readonly Change[]): void {
    for (const change of changes) {
      this.#changes.push(change);
      this.#bytes += changeBytes(change);
    }
  }

  /**
   * Drops the oldest revisions while the history exceeds its limits. The latest revision always stays, so that an
   * up-to-date watch sees it.
   */
  trim({ historyChangesMax, historyBytesMax }: Settings): void {
    while (this.#changes.length > historyChangesMax || this.#bytes > historyBytesMax) {
      const { revision } = this.#changes.at(0);
      if (this.#changes.at(this.#changes.length - 1).revision === revision) return;
      while (this.#changes.at(0).revision === revision) this.#bytes -= changeBytes(this.#changes.shift());
      this.oldestRevision = revision + 1;
    }
  }

  /** The changes from a revision on. */
  since(revision: number): Change[] {
    return this.#changes.slice(this.#indexOf(revision));
  }

  /**
   * Returns the changes within `bounds` from revision `from` on, in whole revisions and a few megabytes at a time.
   * `revision` is the store's current revision. Throws OUT_OF_RANGE if some of those changes are no longer kept.
   */
  read(from: number, revision: number, bounds: Bounds): ChangeBatch {
    this.check(from, revision);
    const changes: Change[] = [];
    let bytes = 0;
    for (let index = this.#indexOf(from); index < this.#changes.length; index++) {
      const change = this.#changes.at(index);
      if (!isWithin(change.key, bounds)) continue;
      if (bytes > BATCH_BYTES_MAX && change.revision !== changes.at(-1)!.revision) {
        return { changes, next: change.revision };
      }
      changes.push(change);
      bytes += changeBytes(change);
    }
    return { changes, next: revision + 1 };
  }

  /** Throws OUT_OF_RANGE unless all changes from a revision on are known. */
  check(from: number, revision: number): void {
    const data = { oldestRevision: this.oldestRevision, revision };
    if (from < this.oldestRevision) {
      throw new CellError(
        "OUT_OF_RANGE",
        `what revision ${from} has changed is no longer kept, only what those from ${this.oldestRevision} on have: ` +
          `read the keys again from the beginning, and go on from the revision of that answer`,
        { data },
      );
    }
    if (from > revision + 1) {
      throw new CellError(
        "OUT_OF_RANGE",
        `revision ${from} is ahead of the store, which is at ${revision}: it was restored from an older copy. ` +
          `Read the keys again from the beginning, and go on from the revision of that answer`,
        { data },
      );
    }
  }

  /** Returns the index of the first change at or after `revision`. */
  #indexOf(revision: number): number {
    let first = 0;
    let end = this.#changes.length;
    while (first < end) {
      const middle = (first + end) >> 1;
      if (this.#changes.at(middle).revision < revision) first = middle + 1;
      else end = middle;
    }
    return first;
  }
}

function changeBytes({ entry, previous }: Change): number {
  return ENTRY_OVERHEAD_BYTES + sizeOf(entry) + sizeOf(previous);
}
