import { closeSync, fdatasync, fsync } from "node:fs";
import { promisify } from "node:util";
import { tolerating } from "../../base/mod.ts";
import { folderOf } from "../../host/sys/file_events/mod.ts";
import { afterLease, syncPaths } from "../changes/mod.ts";
import { PagedSet } from "../paged/mod.ts";
import { isKeyDatabase, isKeyPath } from "../watch/mod.ts";
import type { ConfinedFolder } from "./confined_folder.ts";
import type { PathListener } from "./folder_context.ts";
import { runSteps, type Steps } from "./steps.ts";
import type { TrackedFile } from "./tracked_file.ts";
import type { TrackedFolder } from "./tracked_folder.ts";

/** The maximum number of sync rounds. A file that is renamed or forgotten before its turn is synced in the next round. */
const ROUNDS_MAX = 4;

/** Syncs a file or folder off the event loop. One that is gone or unreadable is skipped. */
export function syncWithin(folder: ConfinedFolder, path: string): Promise<void> {
  return openAndSync(
    () => folder.stat(path)?.isDirectory() ? folder.openFolder(path).fd : folder.openFile(path),
    fsync,
  );
}

/** Syncs a file without its times. SQLite mostly overwrites its files, so that saves a write to the disk. */
function syncContents(folder: ConfinedFolder, path: string): Promise<void> {
  return openAndSync(() => folder.openFile(path), fdatasync);
}

async function openAndSync(open: () => number | undefined, sync: typeof fsync): Promise<void> {
  const fd = await afterLease(() => tolerating(["EACCES", "ENOENT", "ENOTDIR", "ELOOP"], open));
  if (fd !== undefined) await promisify(sync)(fd).finally(() => closeSync(fd));
}

/** Makes a folder's changes durable, whether the program syncs or not. */
export class DiskSync implements PathListener {
  #unsynced = new PagedSet();
  #running = new PagedSet();
  /** Whether `#running` is still being filled, and so may lack a path that is renamed. */
  #isListing = false;
  /** The count of writes to the log of each key's database when the last fsync of that log began. */
  readonly #syncedLogWrites = new WeakMap<TrackedFile, number>();
  #hasRenamed = false;
  #overflows = -1;
  #last: Promise<unknown> = Promise.resolve();
  #next: Promise<void> | undefined;

  constructor(private readonly tracked: TrackedFolder) {
    tracked.listeners.add(this);
  }

  /** Syncs all changes so far. Calls that arrive during one sync share the next. */
  sync(): Promise<void> {
    if (this.#next !== undefined) return this.#next;
    this.#next = this.#last.then(() => this.#syncAll());
    this.#last = this.#next.catch(() => this.#overflows = -1);
    return this.#next;
  }

  onChange(path: string): void {
    if (this.tracked.files.has(path)) this.#unsynced.add(path);
    else this.#unsynced.delete(path);
  }

  onNameChange(path: string): void {
    this.#unsynced.add(folderOf(path));
  }

  onRename(from: string, _to: string, isFolder: boolean): void {
    if (isFolder || this.#isListing || this.#running.has(from)) this.#hasRenamed = true;
  }

  async #syncAll(): Promise<void> {
    const { tracked } = this;
    this.#next = undefined;
    for (let round = 0; round < ROUNDS_MAX; round++) {
      await runSteps(tracked.catchUp());
      const isWhole = this.#overflows !== tracked.overflows;
      this.#running = isWhole ? new PagedSet(["."]) : this.#unsynced;
      this.#unsynced = new PagedSet();
      this.#overflows = tracked.overflows;
      this.#hasRenamed = false;
      if (isWhole) await runSteps(this.#addAllButInitial());
      // A call may outlast a failed sync, and must not take its path from the next one.
      const running = this.#running;
      await syncPaths(tracked.folder.path, running, async (path) => {
        // Only a reader finds out that a file is a database, and a sole copy may have none.
        const file = isKeyDatabase(path) ? tracked.files.get(path) : tracked.files.getDatabase(path);
        await (file !== undefined ? this.#syncDatabase(file) : syncWithin(tracked.folder, path));
        tracked.drain();
        running.delete(path);
      });
      running.clear();
      // After a loss of events, no database is known as one, so this round may have left out a log.
      if (!this.#hasRenamed && this.#overflows === tracked.overflows) break;
    }
    tracked.folder.assertPresent();
  }

  *#addAllButInitial(): Steps {
    this.#isListing = true;
    const { files, initial } = this.tracked;
    for (const path of initial?.doubtful() ?? files.snapshot().keys()) yield void this.#running.add(path);
    this.#isListing = false;
  }

  /** Most commits write only the log. The main file is skipped then, because even a clean file's sync flushes the disk. */
  async #syncDatabase(file: TrackedFile): Promise<void> {
    const { tracked } = this;
    // Keys are opened and closed all the time. Only SQLite writes them, so a close or a checkpoint hides no other write.
    const isKey = isKeyPath(file.path);
    const { walWrites } = file;
    const hasSyncedWal = isKey && !file.isReplaced && this.#syncedLogWrites.get(file) === walWrites;
    // The log comes first, because a checkpoint moves commits from there to the main file.
    for (const suffix of hasSyncedWal ? ["-journal"] : ["-wal", "-journal"]) {
      await syncContents(tracked.folder, file.path + suffix);
    }
    if (isKey) this.#syncedLogWrites.set(file, walWrites);
    tracked.drain();
    const events = isKey ? file.writes : file.events;
    if (!file.isReplaced && file.syncedEvents === events) return;
    // A file that is paged out meanwhile would lose the count, and be synced again.
    file.users++;
    await (isKey ? syncContents : syncWithin)(tracked.folder, file.path).finally(() => file.users--);
    file.syncedEvents = events;
  }
}
