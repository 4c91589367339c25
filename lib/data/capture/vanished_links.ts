import { MS, orElse, SECOND } from "../../base/mod.ts";
import { IN, isOpenForWriting } from "../../host/sys/file_events/mod.ts";
import { statusOf } from "../changes/mod.ts";
import { stampOf } from "./file_stamp.ts";
import type { FolderContext } from "./folder_context.ts";
import { InodeWatches } from "./inode_watches.ts";
import type { Steps } from "./steps.ts";
import type { TrackedFile } from "./tracked_file.ts";

/** A folder with at most so many paths needs no watches, because its search takes a few milliseconds. */
export const SMALL_FOLDER_PATHS = 500;
/** How long a batch waits for a search: longer while that adds watches, since it then shortens all later ones. */
const WAIT_MS = { watching: 3 * SECOND, comparing: 500 * MS };
/** The reason shown to the user for `VanishedLinks.isOverdue`. */
export const BEING_SEARCHED =
  "its files are being checked for changes; if that recurs, set fs.inotify.max_user_watches to three times their number";

/**
 * Finds the changes that were made through a hard link that is gone. An event has only a name, and such a link has the
 * same events as a temporary file. So after a name has vanished before its inode was known, a *search* compares each
 * file with its stamp.
 *
 * In a large folder, a compared file gets an inotify watch, and later searches skip it until that reports a change. So
 * a search is long only the first time, or if the watches run out. The folder is then unprotected until it has ended.
 */
export class VanishedLinks implements Disposable {
  /** Whether a batch has ended before the search that it needed. */
  isOverdue = false;
  /** The number of changes that have been found. */
  finds = 0;
  /** Whether the running search should go on without pauses. */
  isHurried = false;
  /** The files that have had an event, and whose inodes are not known yet. */
  readonly #unidentified = new WeakSet<TrackedFile>();
  /** The inodes that may be open under a name that is gone. Each batch compares them, until they are closed. */
  readonly #openInodes = new Set<number>();
  /** The number of reasons for a search since the last one began. */
  #reasons = 0;
  /** The files that the running search has yet to compare. */
  #remaining: TrackedFile[] = [];
  /** Whether a batch has needed a search that is yet to begin. */
  #owesSearch = false;
  readonly #unchanged = new InodeWatches<TrackedFile>();

  constructor(private readonly tracked: FolderContext) {}

  get isSearching(): boolean {
    return this.#remaining.length > 0;
  }

  /** Whether a batch has nothing to compare. */
  get isSettled(): boolean {
    return !this.isSearching && !this.isOverdue && !this.#owesSearch && this.#reasons === 0 &&
      this.#openInodes.size === 0;
  }

  /** Speeds the search up, because the batch after the program's end has to wait for its rest. */
  hurry(): void {
    if (this.isHurried) return;
    if (this.#reasons > 0) this.#begin();
    this.isHurried = this.isSearching;
  }

  onEvent(file: TrackedFile, mask: number): void {
    // A link may come and go in a new or renamed folder before that folder is watched.
    if (mask & IN.ISDIR) this.#reasons += mask & (IN.CREATE | IN.MOVED_TO) ? 1 : 0;
    else if (file.inode === undefined) this.#unidentified.add(file);
  }

  /** Records that a file has left its path. */
  onGone(file: TrackedFile): void {
    this.#unchanged.delete(file);
    if (file.inode === undefined) this.#reasons += this.#unidentified.has(file) ? 1 : 0;
    else if (this.tracked.linksOf(file.inode).length > 0) this.followUntilClosed(file);
  }

  /** Withdraws `onGone` for a renamed file, whose inode can still be learned. */
  onRenamed(source: TrackedFile): void {
    if (source.inode === undefined && this.#unidentified.delete(source) && this.#reasons > 0) this.#reasons--;
  }

  /** Has each batch compare a plain file whose writer's events may have another name. */
  followUntilClosed({ inode, isDatabase }: TrackedFile): void {
    if (inode !== undefined && !isDatabase) this.#openInodes.add(inode);
  }

  /** Announces the changes for which a batch has to wait. The batch must have read its changed paths before. */
  *findForBatch(): Steps {
    const { tracked } = this;
    if (this.isOverdue && !tracked.hasProgramEnded) this.#owesSearch ||= this.#reasons > 0;
    else yield* this.#awaitSearch();
    if (this.isOverdue) tracked.incompleteBatches++;
    for (const inode of [...this.#openInodes]) {
      const links = [...tracked.linksOf(inode)];
      // The question comes first, so that the last comparison follows the close.
      const isOpen = links.some((file) => !file.isDatabase && orElse(() => isOpenForWriting(file.fd()), true));
      for (const file of links) this.compare(file);
      if (!isOpen) this.#openInodes.delete(inode);
      yield;
    }
  }

  /** Compares up to `count` files, if a search is due or running. */
  *search(count: number): Steps {
    this.#unchanged.drain();
    if ((this.#reasons > 0 || this.#owesSearch) && !this.isSearching) this.#begin();
    for (; count > 0 && this.isSearching; count--) yield void this.#searchNext();
    this.isHurried &&= this.isSearching;
    this.isOverdue &&= this.isSearching || this.#owesSearch;
  }

  [Symbol.dispose](): void {
    this.#unchanged[Symbol.dispose]();
  }

  get #isLarge(): boolean {
    return this.tracked.files.size > SMALL_FOLDER_PATHS;
  }

  *#awaitSearch(): Steps {
    if (this.#reasons > 0 || this.#owesSearch) this.#begin();
    for (const beganAtMs = performance.now(); this.isSearching; yield) {
      const isLimited = this.#isLarge && !this.tracked.hasProgramEnded;
      if (isLimited && performance.now() - beganAtMs > WAIT_MS[this.#unchanged.isFull ? "comparing" : "watching"]) {
        break;
      }
      this.#searchNext();
    }
    this.isOverdue = this.isSearching || this.#owesSearch;
  }

  #begin(): void {
    this.#unchanged.drain();
    this.#reasons = 0;
    this.#owesSearch = false;
    this.#remaining = [];
    for (const file of this.tracked.files.values()) {
      if (file.stamp !== undefined && !this.#unchanged.has(file)) this.#remaining.push(file);
    }
  }

  #searchNext(): void {
    const { folder, hasProgramEnded } = this.tracked;
    const file = this.#remaining.pop()!;
    if (file.isReplaced) return;
    // The watch comes first, so that no change falls between the two.
    if (this.#isLarge && !hasProgramEnded) this.#unchanged.add(file, `${folder.path}/${file.path}`);
    this.compare(file);
  }

  /** Announces a file if it differs from its stamp. */
  compare(file: TrackedFile): void {
    const { tracked } = this;
    const { stamp } = file;
    if (stamp === undefined) return;
    // A reader reports a path that cannot be read.
    const found = orElse(() => statusOf(`${tracked.folder.path}/${file.path}`), undefined);
    const isWritten = found?.size !== stamp.size || found.mtimeNs !== stamp.mtimeNs;
    if (found === undefined || (!isWritten && found.ctimeNs === stamp.ctimeNs)) return;
    tracked.drain();
    if (file.isReplaced) return;
    if (file.stamp === stamp) {
      if (isWritten) file.onEvent(IN.MODIFY);
      else file.stamp = stampOf(found);
      this.followUntilClosed(file);
      tracked.announce(file.path);
    }
    this.finds++;
  }
}
