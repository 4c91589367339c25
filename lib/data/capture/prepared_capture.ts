import { MS, orElse, succeeds } from "../../base/mod.ts";
import { IN } from "../../host/sys/file_events/mod.ts";
import { type FileTable, parentOf, statusOf } from "../changes/mod.ts";
import { databaseOf, FOUND } from "../watch/mod.ts";
import type { Capture, CaptureOptions } from "./capture_interface.ts";
import { adoptKnown } from "./initial_entry.ts";
import { FolderCapture, trackFolder } from "./open_capture.ts";
import { runSteps, type Steps } from "./steps.ts";
import type { TrackedFolder } from "./tracked_folder.ts";

const STEP_PATHS = 64;
/** How often the kernel's queue of events is emptied. After an overflow, the whole folder has to be listed again. */
const DRAIN_MS = 100 * MS;

/**
 * Lists and watches a follower's folder before a takeover, while its batches go on. The takeover then looks only at the
 * paths that have changed since. No file is read, and none that stays the same is synced or opened later.
 */
export class PreparedCapture implements Disposable {
  readonly #tracked: TrackedFolder;
  readonly #changed = new Set<string>();
  /** The databases beside which a log has been seen. */
  readonly #logged = new Set<string>();
  readonly #timer: Timer;
  #hasMissedEvents = false;
  #state: "preparing" | "opened" | "closed" = "preparing";

  /** `table` describes the folder, and changes with it. Throws like `openCapture`. */
  constructor(folder: string, private readonly table: FileTable, options: Omit<CaptureOptions, "onChange">) {
    this.#tracked = trackFolder(folder, options, (path, mask) => this.#onEvent(path, mask));
    this.#timer = setInterval(() => {
      if (!succeeds(() => this.#tracked.drain())) this.#hasMissedEvents = true;
    }, DRAIN_MS).unref();
  }

  /** Lists the folder. It ends early if this object is disposed of. */
  list(): Promise<void> {
    return runSteps(this.#list());
  }

  /** Begins the capture. The folder must equal the table, be synced, and not change until this resolves. */
  async open(onChange: () => void): Promise<Capture> {
    const tracked = this.#tracked;
    clearInterval(this.#timer);
    tracked.drain();
    if (tracked.watch.unwatched.size > 0) this.#hasMissedEvents = true;
    await this.list();
    await runSteps(this.#adoptChanged());
    tracked.divertedTo = undefined;
    this.#state = "opened";
    return new FolderCapture(tracked, onChange, this.table);
  }

  /** Ends the preparation. A capture that was opened goes on. */
  [Symbol.dispose](): void {
    clearInterval(this.#timer);
    if (this.#state === "preparing") this.#tracked[Symbol.dispose]();
    this.#state = "closed";
  }

  *#list(): Steps {
    const tracked = this.#tracked;
    for (; this.#state === "preparing"; yield) {
      if (tracked.updateFilter() || this.#hasMissedEvents) {
        this.#hasMissedEvents = false;
        tracked.forgetAll();
        tracked.startOver();
      }
      for (let count = 0; count < STEP_PATHS; count++) if (!tracked.watch.listNext()) return;
    }
  }

  *#adoptChanged(): Steps {
    for (const path of this.#changed) if (path !== "") yield void this.#adopt(path);
    for (const path of this.#logged) this.#tracked.announce(path);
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
    const entry = this.table.entries.get(path);
    if (before !== undefined) tracked.forget(before);
    // An unreadable path is tracked, so that a reader reports it.
    const found = orElse(() => statusOf(`${tracked.folder.path}/${path}`), null);
    if (found === undefined) return;
    const file = tracked.track(path);
    file.mayHaveCopies = true;
    if (entry !== undefined && found !== null) file.initial = adoptKnown(tracked, file, entry, found);
  }
}
