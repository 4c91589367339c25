import { MS, orElse, succeeds } from "../../base/mod.ts";
import { IN } from "../../host/sys/file_events/mod.ts";
import { type FileTable, parentOf, statusOf } from "../changes/mod.ts";
import { PagedSet } from "../paged/mod.ts";
import { databaseOf, FOUND } from "../watch/mod.ts";
import type { Capture, CaptureOptions } from "./capture_interface.ts";
import { InitialState } from "./initial_state.ts";
import { FolderCapture, trackFolder } from "./open_capture.ts";
import { runSteps, type Steps } from "./steps.ts";
import type { TrackedFolder } from "./tracked_folder.ts";

const STEP_PATHS = 64;
/** How often the kernel's queue of events is emptied. After an overflow, the whole folder has to be listed again. */
const DRAIN_MS = 100 * MS;
/** The number of changed paths that `list` leaves to the takeover. Until then, a path's further changes cost nothing. */
export const PENDING_PATHS_MAX = 2000;

/**
 * Lists and watches a follower's folder before a takeover, while its batches go on. The takeover then looks only at the
 * paths that have changed since. No file is read, and none that stays the same is synced or opened later.
 */
export class PreparedCapture implements Disposable {
  readonly #tracked: TrackedFolder;
  #initial: InitialState;
  readonly #changed = new PagedSet();
  /** The databases beside which a log has been seen. */
  readonly #logged = new PagedSet();
  readonly #timer: Timer;
  #hasMissedEvents = false;
  /** Whether the listing of the whole folder is yet to be compared with the table. */
  #isFirstListing = true;
  #state: "preparing" | "opening" | "opened" | "closed" = "preparing";

  /** `table` describes the folder, and changes with it. Throws like `openCapture`. */
  constructor(folder: string, private readonly table: FileTable, options: Omit<CaptureOptions, "onChange">) {
    this.#tracked = trackFolder(folder, options, (path, mask) => this.#onEvent(path, mask));
    this.#initial = this.#tracked.initial = new InitialState(this.#tracked, table);
    this.#timer = setInterval(() => {
      if (!succeeds(() => this.#tracked.drain())) this.#hasMissedEvents = true;
    }, DRAIN_MS).unref();
  }

  /** Whether the folder's path still leads to the folder that is watched. */
  get isPresent(): boolean {
    return succeeds(() => this.#tracked.folder.assertPresent());
  }

  /** Lists the folder, or catches up with its changes. It ends early if this object is opened or disposed of. */
  list(): Promise<void> {
    return runSteps(this.#whilePreparing(this.#catchUp(PENDING_PATHS_MAX)));
  }

  /**
   * Begins the capture. The folder must equal the table, be synced, and not change until this resolves. `checksum` is
   * that of the table without excluded files and caches.
   */
  async open(onChange: () => void): Promise<{ capture: Capture; checksum: string }> {
    const tracked = this.#tracked;
    this.#state = "opening";
    clearInterval(this.#timer);
    if (tracked.watch.unwatched.size > 0) this.#hasMissedEvents = true;
    await runSteps(this.#catchUp(0));
    for (const path of this.#logged) this.#initial.onChange(path);
    await runSteps(this.#initial.addUnlisted());
    const replicated = this.table.clone();
    await runSteps(this.#deleteIgnored(replicated));
    tracked.divertedTo = undefined;
    this.#state = "opened";
    return { capture: new FolderCapture(tracked, onChange, this.table), checksum: replicated.checksum };
  }

  /** Ends the preparation. A capture that was opened goes on. */
  [Symbol.dispose](): void {
    clearInterval(this.#timer);
    if (this.#state === "preparing" || this.#state === "opening") this.#tracked[Symbol.dispose]();
    this.#state = "closed";
  }

  *#whilePreparing(steps: Steps): Steps {
    while (this.#state === "preparing" && !steps.next().done) yield;
  }

  *#catchUp(pendingMax: number): Steps {
    this.#tracked.drain();
    while (this.#listSome()) yield;
    if (this.#isFirstListing) {
      this.#isFirstListing = false;
      yield* this.#initial.addUnlisted();
    }
    for (const path of this.#changed.size > pendingMax ? this.#changed : []) {
      this.#changed.delete(path);
      if (path !== "") this.#adopt(path);
      yield;
    }
  }

  /** Returns false when all folders are listed. */
  #listSome(): boolean {
    const tracked = this.#tracked;
    if (tracked.updateFilter() || this.#hasMissedEvents) {
      this.#hasMissedEvents = false;
      this.#isFirstListing = true;
      tracked.forgetAll();
      tracked.startOver();
      this.#initial = tracked.initial = new InitialState(tracked, this.table);
    }
    for (let count = 0; count < STEP_PATHS; count++) if (!tracked.watch.listNext()) return false;
    return true;
  }

  *#deleteIgnored(table: FileTable): Steps {
    for (const path of this.#initial.doubtful()) {
      if (this.#tracked.watch.filter.ignores(path, table.entries.get(path)?.kind === "folder")) table.delete(path);
      yield;
    }
  }

  #onEvent(path: string, mask: number): void {
    const database = databaseOf(path);
    if (database !== undefined) this.#logged.add(database);
    if (mask & FOUND) this.#adopt(path);
    else if (mask & IN.OVERFLOW || (mask & IN.ISDIR && mask & IN.MOVED_FROM)) this.#hasMissedEvents = true;
    else this.#changed.add(path).add(parentOf(path));
  }

  #adopt(path: string): void {
    const tracked = this.#tracked;
    const before = tracked.files.get(path);
    if (before !== undefined) tracked.forget(before);
    // An unreadable path is tracked, so that a reader reports it.
    const found = orElse(() => statusOf(`${tracked.folder.path}/${path}`), null);
    if (found === undefined) return;
    // With its old name, a renamed file would count as a hard link, which the first batch after the takeover opens.
    for (const link of found === null ? [] : [...tracked.linksOf(Number(found.ino))]) {
      if (this.#changed.has(link.path)) tracked.forget(link);
    }
    const file = tracked.track(path);
    file.mayHaveCopies = true;
    if (found !== null) this.#initial.adopt(file, found);
  }
}
