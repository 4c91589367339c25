import { CellError } from "../../base/mod.ts";
import { type Entry, sizeOf } from "./key_entry.ts";
import type { StoredKey } from "./key.ts";
import { BATCH_BYTES_MAX, ENTRY_OVERHEAD_BYTES } from "./store_limits.ts";
import { FifoQueue } from "./fifo_queue.ts";
import { type Bounds, isWithin } from "./key_selection.ts";
import type { Settings } from "./store_settings.ts";

/** What one revision did to one key. */
export interface Change {
  readonly revision: number;
  readonly key: StoredKey;
  /** Undefined if the key was deleted. */
  readonly entry: Entry | undefined;
  /** Undefined if the key was not there. */
  readonly previous: Entry | undefined;
}

/** Changes that a watch is given, and where it goes on. */
export interface ChangeBatch {
  readonly changes: readonly Change[];
  /** Everything before this revision was looked at. */
  readonly next: number;
}

/**
 * The last changes, whole revisions only. Old ones go by themselves, at the same moment on every member: what is kept
 * depends on the commands alone.
 */
export class History {
  #changes = new FifoQueue<Change>();
  #bytes = 0;

  /** Every change from `#firstRevision` on is here. */
  constructor(private oldestRevision = 1) {}

  /** Every change from this revision on is kept. */
  get firstRevision(): number {
    return this.oldestRevision;
  }

  /** Forgets everything up to a revision, which has no change after it yet. */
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

  /** Drops the oldest revisions while there is too much. The last one stays, so that a watch that keeps pace sees it. */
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
   * The changes of some keys from a revision on, whole revisions, some megabytes at a time. `revision` is the last one of
   * the store. Throws OUT_OF_RANGE if there were changes from then on that are gone.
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

  /** The place of the first change that is not before a revision. */
  #indexOf(revision: number): number {
    let [first, end] = [0, this.#changes.length];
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
