import { orElse, toCellError } from "../../base/mod.ts";
import { IN, Inotify } from "../../host/sys/file_events/mod.ts";

/** The share of the user's inotify watches that the files of all captures may take. Folders and programs need the rest. */
const SHARE_MAX = 0.5;

const instances = new Set<InodeWatches<unknown>>();

/** A set of files that a file leaves when it is changed or linked, under any of its names. */
export class InodeWatches<File> implements Disposable {
  #inotify: Inotify | undefined;
  #limit: number | undefined;
  readonly #watches = new Map<File, number>();
  /** The hard links of one file share a watch. */
  readonly #files = new Map<number, File[]>();

  /** Whether `add` has no effect, for lack of watches. */
  get isFull(): boolean {
    let count = 0;
    for (const instance of instances) count += instance.#files.size;
    return count >= (this.#limit ??= SHARE_MAX * Inotify.watchesMax());
  }

  /** Whether a file was unchanged from `add` to the last `drain`. */
  has(file: File): boolean {
    return this.#watches.has(file);
  }

  /** Adds the file at `location`, if it can be watched. */
  add(file: File, location: string): void {
    if (this.isFull || this.has(file)) return;
    this.#inotify ??= orElse(() => new Inotify(), undefined);
    if (this.#inotify === undefined) return void (this.#limit = 0);
    instances.add(this);
    try {
      const watch = this.#inotify.addInode(location);
      this.#watches.set(file, watch);
      if (this.#files.has(watch)) this.#files.get(watch)!.push(file);
      else this.#files.set(watch, [file]);
    } catch (error) {
      // A file that is gone or unreadable stays outside the set.
      if (toCellError(error).code !== "RESOURCE_EXHAUSTED") return;
      // Other programs have taken the rest, and a new folder must still get a watch.
      this.#limit = Math.floor(SHARE_MAX * this.#files.size);
      for (const watch of this.#files.keys().drop(this.#limit)) this.#remove(watch);
    }
  }

  /** Removes a file and its hard links. */
  delete(file: File): void {
    if (this.has(file)) this.#remove(this.#watches.get(file)!);
  }

  /** Removes the files that have changed. */
  drain(): void {
    let hasOverflowed = false;
    this.#inotify?.drain((watch, mask) => {
      if (mask & IN.OVERFLOW) hasOverflowed = true;
      else if (this.#files.has(watch)) this.#remove(watch);
    });
    if (hasOverflowed) this.#clear();
  }

  [Symbol.dispose](): void {
    this.#limit = 0;
    this.#clear();
  }

  #clear(): void {
    instances.delete(this);
    this.#inotify?.closeInBackground();
    this.#inotify = undefined;
    this.#watches.clear();
    this.#files.clear();
  }

  #remove(watch: number): void {
    this.#inotify!.remove(watch);
    for (const file of this.#files.get(watch)!) this.#watches.delete(file);
    this.#files.delete(watch);
  }
}
