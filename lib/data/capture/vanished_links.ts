import { MS, orElse, SECOND } from "../../base/mod.ts";
import { IN, isOpenForWriting } from "../../host/sys/file_events/mod.ts";
import { statusOf } from "../changes/mod.ts";
import { PagedSet } from "../paged/mod.ts";
import { stampOf } from "./file_stamp.ts";
import type { FolderContext } from "./folder_context.ts";
import { InodeWatches } from "./inode_watches.ts";
import type { Steps } from "./steps.ts";
import type { TrackedFile } from "./tracked_file.ts";
import type { FileView } from "./tracked_files.ts";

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
  /** The paths of the files that have had an event, and whose inodes are not known yet. */
  readonly #unidentified = new PagedSet();
  /** The files that have left their paths in that state. */
  readonly #goneUnidentified = new WeakSet<TrackedFile>();
  /** The inodes that may be open under a name that is gone. Each batch compares them, until they are closed. */
  readonly #openInodes = new Set<number>();
  /** The number of reasons for a search since the last one began. */
  #reasons = 0;
  /** The files that the running search has yet to compare. */
  #remaining: Iterator<FileView, undefined> | undefined;
  /** Whether a batch has needed a search that is yet to begin. */
  #owesSearch = false;
  /** Has the files whose inodes are known. Only those can have a stamp. */
  readonly #watches = new InodeWatches();

  constructor(private readonly tracked: FolderContext) {}

  get isSearching(): boolean {
    return this.#remaining !== undefined;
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
    else if (file.inode === undefined) this.#unidentified.add(file.path);
  }

  /** Records that a file's inode has become known. */
  onIdentified({ path }: TrackedFile): void {
    this.#unidentified.delete(path);
    this.#watches.add(path);
  }

  /** Records that a file has left its path. */
  onGone(file: TrackedFile): void {
    if (file.inode !== undefined) {
      this.#watches.delete(file.path);
      if (this.tracked.linksOf(file.inode).length > 0) this.followUntilClosed(file);
    } else if (this.#unidentified.delete(file.path)) {
      this.#goneUnidentified.add(file);
      this.#reasons++;
    }
  }

  /** Like `onGone`, for all remaining files. None of them may have a further link. */
  onAllGone(): void {
    this.#reasons += this.#unidentified.size;
    this.#unidentified.clear();
    this.#watches.clear();
  }

  /** Withdraws `onGone` for a renamed file, whose inode can still be learned. */
  onRenamed(source: TrackedFile): void {
    if (this.#goneUnidentified.delete(source) && this.#reasons > 0) this.#reasons--;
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
    this.#watches.drain();
    if ((this.#reasons > 0 || this.#owesSearch) && !this.isSearching) this.#begin();
    for (; count > 0 && this.isSearching; count--) yield void this.#searchNext();
    this.isHurried &&= this.isSearching;
    this.isOverdue &&= this.isSearching || this.#owesSearch;
  }

  [Symbol.dispose](): void {
    this.#watches[Symbol.dispose]();
  }

  get #isLarge(): boolean {
    return this.tracked.files.size > SMALL_FOLDER_PATHS;
  }

  *#awaitSearch(): Steps {
    if (this.#reasons > 0 || this.#owesSearch) this.#begin();
    for (const beganAtMs = performance.now(); this.isSearching; yield) {
      const isLimited = this.#isLarge && !this.tracked.hasProgramEnded;
      if (isLimited && performance.now() - beganAtMs > WAIT_MS[this.#watches.isFull ? "comparing" : "watching"]) {
        break;
      }
      this.#searchNext();
    }
    this.isOverdue = this.isSearching || this.#owesSearch;
  }

  #begin(): void {
    this.#watches.drain();
    this.#reasons = 0;
    this.#owesSearch = false;
    const { views } = this.tracked.files;
    this.#remaining = this.#watches.unwatched().map((path) => views.get(path)!);
  }

  #searchNext(): void {
    const { folder, hasProgramEnded } = this.tracked;
    const { done, value: file } = this.#remaining!.next();
    if (done) return this.#remaining = undefined;
    if (file.stamp === undefined) return;
    // The watch comes first, so that no change falls between the two.
    if (this.#isLarge && !hasProgramEnded) this.#watches.watch(file.path, `${folder.path}/${file.path}`);
    this.compare(file);
  }

  /** Announces a file if it differs from its stamp. */
  compare({ path, stamp, isReplaced }: FileView): void {
    const { tracked } = this;
    if (stamp === undefined || isReplaced) return;
    // A reader reports a path that cannot be read.
    const found = orElse(() => statusOf(`${tracked.folder.path}/${path}`), undefined);
    const isWritten = found?.size !== stamp.size || found.mtimeNs !== stamp.mtimeNs;
    if (found === undefined || (!isWritten && found.ctimeNs === stamp.ctimeNs)) return;
    const file = tracked.files.get(path);
    const before = file?.stamp;
    tracked.drain();
    if (file === undefined || file.isReplaced) return;
    if (file.stamp === before) {
      if (isWritten) file.onEvent(IN.MODIFY);
      else file.stamp = stampOf(found);
      this.followUntilClosed(file);
      tracked.announce(file.path);
    }
    this.finds++;
  }
}
