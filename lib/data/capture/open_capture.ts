import { alignedDelayMs, orElse, SECOND, succeeds } from "../../base/mod.ts";
import type { FileTable } from "../changes/mod.ts";
import { isKeyPath } from "../watch/mod.ts";
import { BackgroundCheck } from "./background_check.ts";
import type {
  Capture,
  CaptureOptions,
  ChangeReader,
  ReaderOptions,
  Rest,
  UnprotectedFile,
} from "./capture_interface.ts";
import { ConfinedFolder } from "./confined_folder.ts";
import { isDatabase } from "./database_file.ts";
import { DiskSync } from "./disk_sync.ts";
import type { PathListener } from "./folder_context.ts";
import { FolderReader } from "./folder_reader.ts";
import { MAPPINGS_REVIEW_MS } from "./mapped_files.ts";
import { FolderRest } from "./resting_folders.ts";
import { runSteps, type Steps } from "./steps.ts";
import type { TrackedFile } from "./tracked_file.ts";
import { TrackedFolder } from "./tracked_folder.ts";
import { BEING_SEARCHED } from "./vanished_links.ts";

/**
 * The bounds of the polling interval. The runtime cannot wait on an inotify descriptor, and a fast writer fills its log
 * in about 20 ms.
 */
const POLL_MS_MIN = 5;
const POLL_MS_MAX = 500;
const NOTIFY_MS = 100;
const REVIEW_MS = SECOND;
/** The pace of a search of `VanishedLinks` for which no batch waits. In a hurry, each poll searches. */
const SEARCH = { paths: 5000, everyMs: 100, hurriedPaths: 2000 };
/** The number of blocks that the background check compares in each review, which is 4 MiB a second. */
const CHECKED_BLOCKS = 32;
const REWATCH_MS = 60 * SECOND;
/** How long a folder has to be without events before its capture rests. It exceeds the intervals of the reviews. */
const REST_AFTER_MS = 5 * SECOND;
/** When `QuietFiles` are saved. A large folder's list is saved less often. */
const SAVE = { firstMs: 10 * SECOND, everyMs: 60 * SECOND, msPerPath: 10 };

type Task = "notify" | "review" | "mappings" | "search" | "rest" | "rewatch" | "save";

/** Begins to follow a folder. Throws if it is missing, or at the system's limit of inotify instances. */
export function openCapture(folder: string, options: CaptureOptions): Capture {
  return new FolderCapture(trackFolder(folder, options), () => options.onChange());
}

/** Opens a `TrackedFolder`. Throws like `openCapture`. */
export function trackFolder(
  folder: string,
  options: Omit<CaptureOptions, "onChange">,
  divertedTo?: TrackedFolder["divertedTo"],
): TrackedFolder {
  const confined = new ConfinedFolder(folder);
  try {
    return new TrackedFolder(confined, options, divertedTo);
  } catch (error) {
    confined[Symbol.dispose]();
    throw error;
  }
}

/** Does the work between reads: it empties the queue of events, follows logs, and reviews unprotected files. */
export class FolderCapture implements Capture, PathListener {
  readonly #diskSync: DiskSync;
  readonly #check: BackgroundCheck;
  /** The databases that have been written, or on which locks are held. */
  readonly #active = new Set<TrackedFile>();
  #timer: Timer | undefined;
  #rest: FolderRest | undefined;
  #pollMs = POLL_MS_MIN;
  #events = 0;
  #overflows = 0;
  #hasChanged = false;
  #isPolling = false;
  #isClosed = false;
  readonly #dueMs = {
    notify: 0,
    review: 0,
    mappings: 0,
    search: 0,
    rest: performance.now() + REST_AFTER_MS,
    rewatch: performance.now() + REWATCH_MS,
    save: performance.now() + SAVE.firstMs,
  };

  constructor(
    private readonly tracked: TrackedFolder,
    private readonly notify: () => void,
    readonly known?: FileTable,
  ) {
    this.#diskSync = new DiskSync(tracked);
    this.#check = new BackgroundCheck(tracked);
    tracked.listeners.add(this);
    this.#schedule(POLL_MS_MIN);
  }

  get unprotected(): readonly UnprotectedFile[] {
    const { unprotected, vanishedLinks } = this.tracked;
    const reasons = new Map<string, string>();
    if (vanishedLinks.isOverdue) reasons.set(".", BEING_SEARCHED);
    for (const { path, reason } of unprotected) reasons.set(path, reason);
    return Array.from(reasons, ([path, reason]) => ({ path: path.toWellFormed(), reason }));
  }

  get incompleteBatches(): number {
    return this.tracked.incompleteBatches;
  }

  get skewedDatabases(): readonly string[] {
    return this.tracked.skewedDatabases;
  }

  get missedFiles(): readonly string[] {
    return this.#check.missedFiles;
  }

  get slowDatabases(): readonly string[] {
    return this.tracked.files.inHeap().filter((file) => file.gapControl?.isSlow).map(({ path }) => path);
  }

  get rest(): Rest | undefined {
    return this.#rest;
  }

  wake(): void {
    this.#dueMs.rest = performance.now() + REST_AFTER_MS;
    this.#rest?.end();
  }

  reader(table: FileTable, options?: ReaderOptions): ChangeReader {
    this.wake();
    return new FolderReader(this.tracked, table, options);
  }

  syncToDisk(): Promise<void> {
    return this.#diskSync.sync();
  }

  expectProgramEnd(): void {
    this.wake();
    this.tracked.vanishedLinks.hurry();
  }

  async onProgramEnd({ mayMixStates = true } = {}): Promise<void> {
    const { tracked } = this;
    this.wake();
    tracked.hasProgramEnded = true;
    tracked.mayMixStates = mayMixStates;
    if (tracked.watch.unwatched.size > 0) tracked.startOver();
    await runSteps(tracked.catchUp());
    for (const file of tracked.files.inHeap()) file.gapControl?.release();
    await runSteps(tracked.mapped.onProgramEnd());
    for (const file of tracked.unsettled) {
      if (file.isDatabase) file.problem = undefined;
      tracked.announce(file.path);
    }
  }

  onChange(path: string): void {
    this.#rest?.end();
    this.#hasChanged = true;
    const file = this.tracked.files.getDatabase(path);
    if (file !== undefined) this.#active.add(file);
    if (this.#timer !== undefined && this.#pollMs > NOTIFY_MS) this.#schedule(POLL_MS_MIN);
  }

  [Symbol.dispose](): void {
    this.#isClosed = true;
    this.#rest?.end();
    clearTimeout(this.#timer);
    this.tracked[Symbol.dispose]();
  }

  #schedule(pollMs: number): void {
    clearTimeout(this.#timer);
    this.#pollMs = Math.min(pollMs, POLL_MS_MAX);
    const delayMs = pollMs < POLL_MS_MAX ? pollMs : alignedDelayMs(POLL_MS_MAX);
    this.#timer = setTimeout(() => void this.#poll(), delayMs).unref();
  }

  async #poll(): Promise<void> {
    const { tracked } = this;
    this.#timer = undefined;
    this.#isPolling = true;
    // The next read hits the same error, and reports it to its caller.
    await runSteps(this.#keepUp()).catch(() => this.#hasChanged = true);
    if (this.#rest !== undefined && !orElse(() => this.#isStill(), false)) this.#rest?.end();
    this.#isPolling = false;
    if (this.#isClosed || this.#rest !== undefined) return;
    const isIdle = this.#events === tracked.events && this.#active.size === 0 && !tracked.vanishedLinks.isSearching;
    this.#schedule(isIdle ? 1.5 * this.#pollMs : POLL_MS_MIN);
    this.#events = tracked.events;
    if (!isIdle || this.#hasChanged) this.#dueMs.rest = performance.now() + REST_AFTER_MS;
    else if (this.#isDue("rest", REST_AFTER_MS)) succeeds(() => this.#restIfStill());
    if ((!this.#hasChanged && this.#overflows === tracked.overflows) || !this.#isDue("notify", NOTIFY_MS)) return;
    this.#hasChanged = false;
    this.#overflows = tracked.overflows;
    this.notify();
  }

  /** Whether nothing is pending, and no file could change without an event. Throws like a batch. */
  #isStill(): boolean {
    const { tracked, tracked: { folder, mappable, mapped, watch } } = this;
    const isPolled = tracked.silentChanges !== undefined || tracked.writeLogs.isOn || watch.unwatched.size > 0;
    const isPending = tracked.unsettled.size > 0 || !tracked.vanishedLinks.isSettled;
    if (isPolled || isPending || tracked.hasProgramEnded) return false;
    folder.assertPresent();
    mappable.expire();
    mapped.addNew();
    mapped.findPastWrites();
    tracked.drain();
    const mayBeMapped = (path: string): boolean => {
      const file = tracked.files.get(path);
      return file?.stamp !== undefined && !file.isDatabase;
    };
    const hasChanged = this.#hasChanged || this.#events !== tracked.events || this.#overflows !== tracked.overflows;
    return !hasChanged && mapped.files.size === 0 && mappable.hasNone(mayBeMapped);
  }

  /** Throws like a batch. */
  #restIfStill(): void {
    const { folder, mappable, watch } = this.tracked;
    const sinceMs = Date.now();
    if (!this.#isStill()) return;
    clearTimeout(this.#timer);
    this.#timer = undefined;
    mappable.onOpen = () => this.wake();
    const onEnd = (): void => {
      this.#rest = mappable.onOpen = undefined;
      this.#pollMs = POLL_MS_MIN;
      // A poll that reviews the rest schedules the next one itself.
      if (!this.#isPolling) this.#schedule(POLL_MS_MIN);
    };
    const assertPresent = (): void => folder.assertPresent();
    this.#rest = new FolderRest({ eventsFd: watch.fd, assertPresent, review: () => void this.#poll(), onEnd }, sinceMs);
  }

  *#keepUp(): Steps {
    const { tracked } = this;
    if (this.#isDue("rewatch", REWATCH_MS)) {
      for (const path of tracked.watch.unwatched.keys()) tracked.watch.listAgain(path);
    }
    yield* tracked.catchUp();
    for (const file of [...this.#active]) {
      this.#active.delete(file);
      if (file.isReplaced) continue;
      yield* file.followLog();
      if (file.gapControl?.tick() || file.isUpdating) this.#active.add(file);
      yield;
    }
    if (!tracked.hasProgramEnded && this.#isDue("mappings", MAPPINGS_REVIEW_MS)) tracked.mapped.review();
    if (tracked.vanishedLinks.isHurried) yield* tracked.vanishedLinks.search(SEARCH.hurriedPaths);
    else if (this.#isDue("search", SEARCH.everyMs)) yield* tracked.vanishedLinks.search(SEARCH.paths);
    if (!this.#isDue("review", REVIEW_MS)) return;
    for (const file of [...tracked.unsettled]) yield orElse(() => void this.#review(file), undefined);
    tracked.writeLogs.removeEnded();
    if (this.#isDue("save", Math.max(SAVE.everyMs, SAVE.msPerPath * tracked.files.size))) {
      // Without the list, the next agent only reads more.
      runSteps(tracked.quietFiles.save()).catch(() => {});
    }
    yield* this.#check.advance(CHECKED_BLOCKS);
    // A deleted file takes up space for as long as it is open.
    for (const file of tracked.opened) {
      if (file.isReplaced || (file.atWalRemoval !== undefined && !file.createsWal)) file.close();
      else if (isKeyPath(file.path) || !tracked.files.getIfInHeap(file.path)?.isDatabase) {
        file.closeIfIdle(performance.now());
      }
    }
  }

  /**
   * Rechecks a file that could not be copied. Polling is needed because releasing a lock causes
   * no inotify event, and a close may be reported under another file name.
   */
  #review(file: TrackedFile): void {
    if (file.isDatabase) return this.tracked.announce(file.path);
    if (file.writer.isKnownClosed || this.tracked.hasProgramEnded) return;
    if (isDatabase(file.fd()) || file.writer.check(file.fd()) === "closed") this.tracked.announce(file.path);
  }

  #isDue(task: Task, intervalMs: number): boolean {
    if (performance.now() < this.#dueMs[task]) return false;
    this.#dueMs[task] = performance.now() + intervalMs;
    return true;
  }
}
