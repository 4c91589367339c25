import { CellError, orElse, setBounded, toCellError } from "../../base/mod.ts";
import { IN, ProcessFiles } from "../../host/sys/file_events/mod.ts";
import { isInnerPath, parentOf } from "../changes/mod.ts";
import type { ReadonlyPagedMap } from "../paged/mod.ts";
import {
  CLOCK_TICK_MS,
  databaseOf,
  FolderWatch,
  FOUND,
  isKeyDatabase,
  MappableFiles,
  PathFilter,
  SIDE_SUFFIXES,
} from "../watch/mod.ts";
import type { CaptureOptions, UnprotectedFile } from "./capture_interface.ts";
import type { ConfinedFolder } from "./confined_folder.ts";
import { type FileAccess, NAME_EVENTS } from "./file_access.ts";
import type { FolderContext, PathListener } from "./folder_context.ts";
import type { InitialState } from "./initial_state.ts";
import { MAPPED, MappedFiles } from "./mapped_files.ts";
import { MovedContents } from "./moved_contents.ts";
import { PagePatches } from "./page_patches.ts";
import { ProgramPause } from "./program_pause.ts";
import { QuietFiles } from "./quiet_files.ts";
import { SilentChanges } from "./silent_changes.ts";
import type { Steps } from "./steps.ts";
import { TrackedFile } from "./tracked_file.ts";
import { type FileView, TrackedFiles } from "./tracked_files.ts";
import { VanishedLinks } from "./vanished_links.ts";
import { WriteLogs } from "./write_logs.ts";

/** The maximum number of `listNext` calls with which the constructor lists the folder, before the program can start. */
const FIRST_LISTING_STEPS = 200;
const CONCURRENT_RENAMES_MAX = 64;
/** The number of overflows during one listing whose hashes are kept. */
const FORMER_MAX = 8;

/** Tracks the files of a folder through its inotify events. */
export class TrackedFolder implements FolderContext, Disposable {
  readonly files: TrackedFiles = new TrackedFiles(this);
  readonly opened = new Set<FileAccess>();
  readonly listeners = new Set<PathListener>();
  readonly unsettled = new Set<TrackedFile>();
  readonly mapped: MappedFiles = new MappedFiles(this);
  readonly vanishedLinks: VanishedLinks = new VanishedLinks(this);
  readonly pagePatches: PagePatches = new PagePatches();
  readonly processes: ProcessFiles;
  readonly mappable: MappableFiles;
  readonly writeLogs: WriteLogs<TrackedFile>;
  readonly pause: ProgramPause | undefined;
  /** Set with `CaptureOptions.mayPause`, whose batches are rare, and whose folder may be shared with others. */
  readonly silentChanges: SilentChanges | undefined;
  readonly log: (line: string) => void;
  readonly maySwitchToWal: () => boolean;
  readonly quietFiles: QuietFiles;
  readonly watch: FolderWatch;
  /** Set by a `PreparedCapture`, until events are missed. */
  initial: InitialState | undefined;
  /** See `Capture.incompleteBatches`. */
  incompleteBatches = 0;
  /** See `Capture.skewedDatabases`. */
  skewedDatabases: readonly string[] = [];
  hasProgramEnded = false;
  mayMixStates = false;
  blocks = 0;
  events = 0;
  /** The number of calls of `startOver`. Paths that vanished before such a call are not announced to listeners. */
  overflows = 0;
  deletedAtMs = -Infinity;
  /**
   * The files from before each `startOver`, the latest first. When a directory listing finds a file that has not changed
   * since it was hashed, these spare hashing it again.
   */
  #former: ReadonlyPagedMap<FileView>[] = [];
  /** The source paths of renames whose target event is still to come, by inotify cookie. */
  readonly #renamed = new Map<number, { readonly path: string; readonly file: TrackedFile | undefined }>();
  readonly #moved = new MovedContents();
  /** The time up to which all events have been delivered. */
  #drainedAtMs = 0;
  /** Whether the whole folder is being listed. Any other listing finds files that are new. */
  #isListingAll = true;

  constructor(
    readonly folder: ConfinedFolder,
    private readonly options: Omit<CaptureOptions, "onChange">,
    /** Receives all events in place of this object, while a `PreparedCapture` fills `files`. */
    public divertedTo: ((path: string, mask: number) => void) | undefined,
  ) {
    const { log = () => {}, maySwitchToWal = () => false, pids, mayPause, metaFolder } = options;
    this.log = log;
    this.maySwitchToWal = maySwitchToWal;
    this.pause = mayPause ? new ProgramPause(pids ?? (() => [])) : undefined;
    this.silentChanges = mayPause ? new SilentChanges(this, options.disksFile) : undefined;
    this.quietFiles = new QuietFiles(this, metaFolder);
    this.processes = new ProcessFiles(pids ?? (() => []));
    this.mappable = new MappableFiles(folder.path, this.processes, (path) => this.watch.filter.ignores(path, false));
    this.watch = new FolderWatch(
      folder.path,
      new PathFilter([...options.exclude()], options.isHostFolder),
      (path) => {
        this.silentChanges?.disks.beforeListing(path);
        return folder.openFolder(path);
      },
      this.#onEvent.bind(this),
      this.mappable,
    );
    // A release with `[cell.data]` may have left its logs behind.
    this.writeLogs = new WriteLogs(this, pids !== undefined && !mayPause);
    if (divertedTo !== undefined) return;
    for (let steps = 0; steps < FIRST_LISTING_STEPS && (this.#isListingAll = this.watch.listNext()); steps++);
  }

  /** See `Capture.unprotected`. */
  get unprotected(): UnprotectedFile[] {
    const { unsettled, mapped, watch } = this;
    const files = [...unsettled.union(mapped.files)].flatMap((file) => {
      const { path } = file;
      const reason = this.problemOf(file);
      return reason === undefined || watch.filter.ignores(path, false) ? [] : [{ path, reason }];
    });
    const folders = [...watch.unwatched].map(([path, reason]) => ({ path: path || ".", reason }));
    return [...files, ...folders.filter(({ path }) => !watch.filter.ignores(path, true))];
  }

  /** Returns why a file's changes cannot be copied, if that is so. */
  problemOf(file: TrackedFile): string | undefined {
    return this.isMapped(file) && this.pause === undefined ? MAPPED : file.problem;
  }

  isMapped(file: FileAccess): boolean {
    return this.mapped.files.has(file as TrackedFile);
  }

  /** Returns the files for which `noteInode` has recorded this inode. */
  linksOf(inode: number): readonly TrackedFile[] {
    return this.files.linksOf(inode);
  }

  drain(): void {
    const nowMs = Date.now();
    this.watch.drain();
    this.#drainedAtMs = nowMs;
  }

  /** Notifies the listeners of all changes made before this call. Throws if the folder cannot be watched. */
  *catchUp(): Steps {
    if (this.updateFilter()) this.startOver();
    // A folder is listed only after the files that had its name before have left.
    for (this.drain(); this.files.dropNext() || this.watch.listNext(); this.drain()) yield;
    this.writeLogs.discover();
    this.writeLogs.read();
    this.#isListingAll = false;
    this.#former.length = 0;
    this.#moved.clear();
    const reason = this.watch.unwatched.get("");
    if (reason !== undefined && !this.hasProgramEnded) {
      throw new CellError("UNAVAILABLE", `reading ${this.folder.path}: ${reason}`);
    }
  }

  /** Takes the current patterns of `exclude`, and returns whether they have changed. */
  updateFilter(): boolean {
    const exclude = this.options.exclude();
    if (Bun.deepEquals(exclude, this.watch.filter.exclude)) return false;
    this.watch.filter = new PathFilter([...exclude], this.options.isHostFolder);
    return true;
  }

  /** Discards all state that depends on file events, after events were missed. */
  startOver(): void {
    this.overflows++;
    this.initial = undefined;
    this.#isListingAll = true;
    this.#former = [this.files.snapshot(), ...this.#former].slice(0, FORMER_MAX);
    this.forgetAll();
    this.watch.listAgain("");
  }

  track(path: string): TrackedFile {
    let file = this.files.get(path);
    if (file !== undefined) return file;
    this.files.add(file = new TrackedFile(this, path));
    this.initial?.onChange(path);
    if (!isInnerPath(path)) this.report(file, "its path is too long");
    return file;
  }

  /** Records why a file's changes cannot be copied. */
  report(file: TrackedFile, problem: string): void {
    file.problem = problem;
    if (!file.isReplaced) this.unsettled.add(file);
  }

  /**
   * Records a file's inode, so that write events reach all its hard links. inotify reports a write for only one link.
   */
  noteInode(file: TrackedFile, inode: number): void {
    if (file.inode !== undefined || file.isReplaced) return;
    const links = this.linksOf(file.inode = inode);
    if (file.writes > 0) { for (const link of links) this.#deliver(link, IN.MODIFY); }
    if (links.length > 0) this.vanishedLinks.followUntilClosed(file);
    this.files.addLink(file);
    this.vanishedLinks.onIdentified(file);
  }

  forget(file: TrackedFile): void {
    if (file.isReplaced) return;
    file.isReplaced = true;
    file.gapControl?.release();
    file.charge(0);
    this.files.delete(file);
    this.initial?.onChange(file.path);
    this.unsettled.delete(file);
    this.vanishedLinks.onGone(file);
  }

  /** Forgets all files, without paging any in. */
  forgetAll(): void {
    for (const file of this.files.inHeap()) this.forget(file);
    this.files.clear();
    this.blocks = 0;
    this.vanishedLinks.onAllGone();
  }

  announce(path: string): void {
    this.initial?.onChange(path);
    for (const listener of this.listeners) listener.onChange(path);
  }

  /** Has a path read anew that was created, replaced or deleted without an event. */
  onSilentNameChange(path: string, isFolder: boolean): void {
    if (isFolder) this.watch.listAgain(path);
    this.#onEvent(path, isFolder ? FOUND | IN.ISDIR : FOUND, 0);
  }

  [Symbol.dispose](): void {
    for (const file of this.files.inHeap()) {
      file.isReplaced = true;
      file.gapControl?.release();
    }
    for (const file of this.opened) file.close();
    this.vanishedLinks[Symbol.dispose]();
    this.mappable[Symbol.dispose]();
    this.processes[Symbol.dispose]();
    this.writeLogs[Symbol.dispose]();
    this.watch[Symbol.dispose]();
    this.folder[Symbol.dispose]();
  }

  #onEvent(path: string, mask: number, cookie: number): void {
    if (this.divertedTo !== undefined) return this.divertedTo(path, mask);
    this.events++;
    if (mask & IN.OVERFLOW) return this.startOver();
    if (mask & NAME_EVENTS) {
      this.initial?.onChange(parentOf(path));
      for (const listener of this.listeners) listener.onNameChange?.(path);
    }
    if (mask & IN.ISDIR) {
      const locked = path.endsWith(".lock") ? this.files.get(path.slice(0, -".lock".length)) : undefined;
      if (locked !== undefined) locked.locksByFolder = true;
    } else {
      const database = this.files.get(databaseOf(path) ?? "");
      if (database?.onSideEvent(path.slice(database.path.length), mask)) this.announce(database.path);
      const isSideFile = database !== undefined && (database.isDatabase || isKeyDatabase(database.path));
      if (isSideFile && !this.files.has(path)) return;
    }
    if (mask & FOUND) return this.#onFound(path);
    if (mask & NAME_EVENTS) return this.#onNameEvent(path, mask, cookie);
    const file = this.track(path);
    this.vanishedLinks.onEvent(file, mask);
    for (const link of file.inode === undefined ? [file] : this.linksOf(file.inode)) this.#deliver(link, mask);
    if (!(mask & IN.CLOSE_WRITE) || file.isDatabase) return;
    for (const other of this.unsettled) if (other.writer.isOpenElsewhere) this.announce(other.path);
  }

  #deliver(file: TrackedFile, mask: number): void {
    file.onEvent(mask);
    if (!file.isDatabase || !(mask & IN.CLOSE_WRITE) || file.problem !== undefined) this.announce(file.path);
  }

  #onFound(path: string): void {
    const before = this.files.get(path);
    // Discard what was known about the path, because inotify events for it may have been missed.
    if (before !== undefined) this.forget(before);
    const former = before === undefined ? this.#formerAt(path) : undefined;
    const known = former?.plainContents;
    const file = this.track(path);
    file.mayHaveCopies = this.#isListingAll || before?.mayHaveCopies === true;
    const found = known && orElse(() => this.folder.stat(path), undefined);
    if (known && found?.isFile() && found.size === known.size && found.ino === (former.inode ?? found.ino)) {
      if (found.ctimeMs < known.atMs - CLOCK_TICK_MS) file.adopt(known);
      this.noteInode(file, found.ino);
    }
    if (known === undefined) this.#adoptMoved(file, undefined);
    this.announce(path);
  }

  /** Only the latest state counts. If that has no hashes, an event has shown that the earlier ones are outdated. */
  #formerAt(path: string): FileView | undefined {
    return this.#former.values().map((files) => files.get(path)).find((file) => file !== undefined);
  }

  /** Gives a file the hashes that it had under another name. `source` is given if the file itself was renamed. */
  #adoptMoved(file: TrackedFile, source: TrackedFile | undefined): void {
    const found = this.#moved.isEmpty ? undefined : orElse(() => this.folder.stat(file.path), undefined);
    if (!found?.isFile() || (source !== undefined && source.inode !== found.ino)) return;
    // A rename sets the file's own change time.
    const contents = this.#moved.take(found, source === undefined ? found.ctimeMs : found.mtimeMs);
    if (contents === undefined) return;
    file.adopt(contents);
    this.noteInode(file, found.ino);
  }

  #onNameEvent(path: string, mask: number, cookie: number): void {
    const before = this.files.get(path);
    const source = mask & IN.MOVED_TO ? this.#renamed.get(cookie) : undefined;
    if (source !== undefined) this.#renamed.delete(cookie);
    try {
      if (mask & (IN.DELETE | IN.MOVED_TO)) before?.gapControl?.orphanedLog?.remove();
      source?.file?.gapControl?.orphanedLog?.moveTo(path);
      before?.removeEmptyWal();
    } catch (error) {
      this.log(`warn: ${JSON.stringify(path)} was renamed or replaced without its log: ${toCellError(error).message}`);
    }
    const seenMs = this.#drainedAtMs - CLOCK_TICK_MS;
    const leave = (file: TrackedFile): void => {
      if (mask & IN.MOVED_FROM) this.#moved.add(file, seenMs);
      this.forget(file);
      this.announce(file.path);
    };
    if (before !== undefined) leave(before);
    if (mask & IN.ISDIR && mask & (IN.MOVED_FROM | IN.MOVED_TO)) {
      // Discard the cached hashes. The files of a renamed folder keep their timestamps, so they could be mistaken for
      // unchanged files.
      this.#former.length = 0;
      this.files.vacate(path, leave);
    }
    if (mask & IN.ISDIR) this.silentChanges?.disks.forget(path);
    if (mask & IN.DELETE) this.deletedAtMs = performance.now();
    if (mask & IN.MOVED_FROM) {
      setBounded(this.#renamed, cookie, { path, file: before }, CONCURRENT_RENAMES_MAX);
    }
    if (mask & (IN.CREATE | IN.MOVED_TO)) {
      this.track(path).onEvent(mask);
      this.vanishedLinks.onEvent(this.track(path), mask);
    }
    if (source?.file !== undefined) {
      this.vanishedLinks.onRenamed(source.file);
      this.track(path).writer = source.file.writer;
      this.#adoptMoved(this.track(path), source.file);
    }
    if (source !== undefined) {
      for (const listener of this.listeners) listener.onRename?.(source.path, path, (mask & IN.ISDIR) !== 0);
    }
    this.announce(path);
    // Once a SQLite database is gone, track its `-wal`, `-journal` and `-shm` files as ordinary files.
    if (before?.isDatabase) { for (const suffix of SIDE_SUFFIXES) this.announce(this.track(path + suffix).path); }
  }
}
