import { IN, Inotify } from "../../host/sys/file_events/mod.ts";

const EVENTS = IN.OPEN | IN.CLOSE_WRITE | IN.MOVED_TO;

/** All objects of a process share one instance, because a user gets only 128 by default. */
let inotify: Inotify | undefined;
const users = new Set<OpenEvents>();

/**
 * Reports the files that are opened in some folders, closed after writing, or moved into them. Any reader of many files
 * overflows this queue, so it is separate from that of a `FolderWatch`, whose overflow is costly.
 */
export class OpenEvents implements Disposable {
  readonly #folders = new Map<number, string>();

  constructor(private readonly onEvent: (path: string, mask: number) => void) {}

  /** Watches the folder `path`, which can be opened as `location`. Throws at the system's limits. */
  add(path: string, location: string): void {
    users.add(this);
    this.#folders.set((inotify ??= new Inotify()).add(location, EVENTS), path);
  }

  /** Delivers the pending events. */
  drain(): void {
    inotify?.drain(OpenEvents.#dispatch);
  }

  [Symbol.dispose](): void {
    users.delete(this);
    for (const watch of this.#folders.keys()) {
      if (!users.values().some((other) => other.#folders.has(watch))) inotify!.remove(watch);
    }
    this.#folders.clear();
  }

  static #dispatch(watch: number, mask: number, name: string): void {
    if (mask & IN.ISDIR) return;
    for (const user of users) {
      const folder = user.#folders.get(watch);
      if (mask & IN.OVERFLOW) user.onEvent("", mask);
      else if (mask & IN.IGNORED) user.#folders.delete(watch);
      else if (folder !== undefined && name !== "") user.onEvent(folder === "" ? name : `${folder}/${name}`, mask);
    }
  }
}
