import { MINUTE, orElse } from "../../base/mod.ts";
import { Inotify } from "../../host/sys/file_events/mod.ts";
import { PreparedCapture } from "../capture/mod.ts";
import { type FileTable, hasMountsBelow } from "../changes/mod.ts";
import type { FolderCopyOptions } from "./copy_options.ts";

/** How long a follower keeps its preparation for a takeover that does not come. */
const PREPARED_MS = 2 * MINUTE;
/** From this number of paths on, listing a folder would lengthen a failover by about a second. */
export const LARGE_FOLDER_PATHS = 20_000;
/** The share of the user's inotify watches that a large folder may take twice. Owners on this node need the rest. */
const WATCHES_SHARE_MAX = 0.05;

/**
 * Decides when a follower has a `PreparedCapture`: for a large folder always, since a failover gives no notice, and for
 * any other one from shortly before a takeover.
 */
export class Preparation implements Disposable {
  #prepared: PreparedCapture | undefined;
  /** Set if the preparation is for one takeover. */
  #timer: Timer | undefined;
  #isListing = false;
  #foldersMax: number | undefined;

  /** `table` describes the folder, and changes with it. */
  constructor(private readonly options: FolderCopyOptions, private readonly table: FileTable) {}

  /** Call it when the files have a whole batch. Its work goes on in the background. */
  onBatch(): void {
    if (this.#isListing || this.#timer !== undefined) return;
    if (!this.#isLarge) return this[Symbol.dispose]();
    this.#prepared ??= this.#hasMounts() ? undefined : this.#begin();
    if (this.#prepared === undefined) return;
    this.#isListing = true;
    // The next batch tries again.
    this.#prepared.list().catch(() => this[Symbol.dispose]()).finally(() => this.#isListing = false);
  }

  /** Prepares for a takeover that is likely to come soon. */
  async beforeTakeover(): Promise<void> {
    // A preparation for an earlier takeover must not grow old, since it would miss a mount.
    if (this.#timer !== undefined) this[Symbol.dispose]();
    const prepared = this.#prepared = this.take() ?? this.#begin();
    // The timer comes first, because a batch during the listing would end a preparation that has none.
    if (!this.#isLarge || this.#hasMounts()) {
      this.#timer = setTimeout(() => this[Symbol.dispose](), PREPARED_MS).unref();
    }
    await prepared?.list();
    this.#timer?.refresh();
  }

  /** Hands the preparation over, if there is one that has seen all changes. */
  take(): PreparedCapture | undefined {
    const prepared = this.#prepared;
    // A mount hides the watched folders without an event. That is unlikely only in the moments before a takeover.
    const isUsable = prepared?.isPresent && (this.#timer !== undefined || !this.#hasMounts());
    if (isUsable) this.#prepared = undefined;
    this[Symbol.dispose]();
    return isUsable ? prepared : undefined;
  }

  [Symbol.dispose](): void {
    this.#prepared?.[Symbol.dispose]();
    clearTimeout(this.#timer);
    this.#prepared = this.#timer = undefined;
  }

  get #isLarge(): boolean {
    const { entries, folders } = this.table;
    if (entries.size < LARGE_FOLDER_PATHS) return false;
    return folders <= (this.#foldersMax ??= WATCHES_SHARE_MAX * Inotify.watchesMax());
  }

  #hasMounts(): boolean {
    return orElse(() => hasMountsBelow(this.options.folder), true);
  }

  /** The takeover tries again, and reports the error. */
  #begin(): PreparedCapture | undefined {
    return orElse(() => new PreparedCapture(this.options.folder, this.table, this.options), undefined);
  }
}
