import { fstatSync } from "node:fs";
import { IN, Inotify } from "../../host/sys/file_events/mod.ts";
import { parentOf } from "../changes/mod.ts";
import type { ConfinedFolder } from "./confined_folder.ts";

/** Beyond this many files, the one that was written longest ago loses its watch. All of a user's watches share a limit. */
const FILES_MAX = 2048;

/** The number of writes to a file since its watch began. */
export interface WriteCount {
  readonly inode: number;
  writes: number;
  isWatched: boolean;
}

/**
 * Counts the writes to files, by any process. The kernel merges an event with an equal one before it. So this watches both
 * a file and its folder, whose events then alternate. That fills the queue sooner, so it is not the capture's queue.
 */
export class WriteCounts implements Disposable {
  #inotify: Inotify | undefined;
  /** The counts by watch descriptor, in the order of their last writes. */
  readonly #counts = new Map<number, WriteCount>();

  /**
   * Begins to count the writes to the file at `path`, which is open as `fd`. Throws at the system's limits, and if the
   * file is gone.
   */
  watch(root: ConfinedFolder, path: string, fd: number): WriteCount {
    const inotify = this.#inotify ??= new Inotify();
    using folder = root.openFolder(parentOf(path));
    inotify.addWrites(folder.fd);
    const watch = inotify.addWrites(fd);
    const count = this.#counts.get(watch) ?? { inode: fstatSync(fd).ino, writes: 0, isWatched: true };
    if (this.#counts.set(watch, count).size > FILES_MAX) this.#unwatch(this.#counts.keys().next().value!);
    return count;
  }

  /** Brings the counts up to date, and returns the inodes that were written. An overflow ends all watches. */
  update(): Set<number> {
    const written = new Set<number>();
    this.#inotify?.drain((watch, mask) => {
      if (mask & IN.OVERFLOW) { for (const each of this.#counts.keys()) this.#unwatch(each); }
      const count = this.#counts.get(watch);
      if (count === undefined) return;
      if (mask & IN.IGNORED) return this.#unwatch(watch);
      count.writes++;
      written.add(count.inode);
      this.#counts.delete(watch);
      this.#counts.set(watch, count);
    });
    return written;
  }

  [Symbol.dispose](): void {
    this.#inotify?.[Symbol.dispose]();
  }

  #unwatch(watch: number): void {
    this.#counts.get(watch)!.isWatched = false;
    this.#counts.delete(watch);
    this.#inotify!.remove(watch);
  }
}
