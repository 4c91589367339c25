import { orElse, toCellError } from "../../base/mod.ts";
import { IN, Inotify } from "../../host/sys/file_events/mod.ts";
import { type Codec, PagedMap, PagedSet } from "../paged/mod.ts";

/** The share of the user's inotify watches that the files of all captures may take. Folders and programs need the rest. */
const SHARE_MAX = 0.5;
/** A list of several links stays in the heap, where it grows in place. */
const LINKS: Codec<string[], string> = {
  encode: (paths) => paths.length === 1 ? paths[0] : undefined,
  decode: (path) => [path],
};

const instances = new Set<InodeWatches>();

/** Divides files into watched and unwatched ones. A file loses its watch when it is changed or linked, under any name. */
export class InodeWatches implements Disposable {
  #inotify: Inotify | undefined;
  #limit: number | undefined;
  readonly #unwatched = new PagedSet();
  readonly #watches = new PagedMap<number>();
  /** The paths of each watch. The hard links of one file share a watch. */
  readonly #paths = new PagedMap(LINKS);

  /** Whether `watch` has no effect, for lack of watches. */
  get isFull(): boolean {
    let count = 0;
    for (const instance of instances) count += instance.#paths.size;
    return count >= (this.#limit ??= SHARE_MAX * Inotify.watchesMax());
  }

  /** Yields the paths of the files that may have changed. Any other one was unchanged from `watch` to the last `drain`. */
  unwatched(): IteratorObject<string> {
    return this.#unwatched.values();
  }

  /** Adds a file, without a watch. */
  add(path: string): void {
    this.#unwatched.add(path);
  }

  /** Watches an unwatched file, which is at `location`, if that is possible. */
  watch(path: string, location: string): void {
    if (this.isFull) return;
    this.#inotify ??= orElse(() => new Inotify(), undefined);
    if (this.#inotify === undefined) return void (this.#limit = 0);
    instances.add(this);
    try {
      const watch = this.#inotify.addInode(location);
      const paths = this.#paths.get(`${watch}`) ?? [];
      paths.push(path);
      this.#paths.set(`${watch}`, paths);
      this.#watches.set(path, watch);
      this.#unwatched.delete(path);
    } catch (error) {
      // A file that is gone or unreadable stays unwatched.
      if (toCellError(error).code !== "RESOURCE_EXHAUSTED") return;
      // Other programs have taken the rest, and a new folder must still get a watch.
      this.#limit = Math.floor(SHARE_MAX * this.#paths.size);
      for (const watch of this.#paths.keys().drop(this.#limit)) this.#remove(Number(watch));
    }
  }

  /** Removes a file. Its hard links lose their watch. */
  delete(path: string): void {
    const watch = this.#watches.get(path);
    if (watch !== undefined) this.#remove(watch);
    this.#unwatched.delete(path);
  }

  /** Takes the watches from the files that have changed. */
  drain(): void {
    let hasOverflowed = false;
    this.#inotify?.drain((watch, mask) => {
      if (mask & IN.OVERFLOW) hasOverflowed = true;
      else if (this.#paths.has(`${watch}`)) this.#remove(watch);
    });
    if (!hasOverflowed) return;
    for (const path of this.#watches.keys()) this.#unwatched.add(path);
    this.#removeAll();
  }

  /** Removes all files. */
  clear(): void {
    this.#unwatched.clear();
    this.#removeAll();
  }

  [Symbol.dispose](): void {
    this.#limit = 0;
    this.clear();
  }

  #removeAll(): void {
    instances.delete(this);
    this.#inotify?.closeInBackground();
    this.#inotify = undefined;
    this.#watches.clear();
    this.#paths.clear();
  }

  #remove(watch: number): void {
    this.#inotify!.remove(watch);
    for (const path of this.#paths.get(`${watch}`)!) {
      this.#watches.delete(path);
      this.#unwatched.add(path);
    }
    this.#paths.delete(`${watch}`);
  }
}
