import { IN, Inotify } from "../../host/sys/file_events/mod.ts";

const EVENTS = IN.OPEN | IN.CLOSE_WRITE | IN.MOVED_TO;

/** All objects of a process share one instance, because a user gets only 128 by default. */
let inotify: Inotify | undefined;
/** The objects that use each watch, so that an event costs the same with any number of services. */
const users = new Map<number, Set<OpenEvents>>();

/**
 * Reports the files that are opened in some folders, closed after writing, or moved into them. Any reader of many files
 * overflows this queue, so it is separate from that of a `FolderWatch`, whose overflow is costly.
 */
export class OpenEvents implements Disposable {
  readonly #folders = new Map<number, string>();

  constructor(private readonly onEvent: (path: string, mask: number) => void) {}

  /** Delivers the pending events of all objects. */
  static drain(): void {
    inotify?.drain(OpenEvents.#dispatch);
  }

  /** Watches the folder `path`, which can be opened as `location`. Throws at the system's limits. */
  add(path: string, location: string): void {
    const watch = (inotify ??= new Inotify()).add(location, EVENTS);
    users.getOrInsertComputed(watch, () => new Set()).add(this);
    this.#folders.set(watch, path);
  }

  [Symbol.dispose](): void {
    for (const watch of this.#folders.keys()) {
      const others = users.get(watch)!;
      others.delete(this);
      if (others.size === 0 && users.delete(watch)) inotify!.remove(watch);
    }
    this.#folders.clear();
  }

  static #dispatch(watch: number, mask: number, name: string): void {
    if (mask & IN.ISDIR) return;
    if (mask & IN.OVERFLOW) {
      return new Set(users.values().flatMap((some) => some)).forEach((user) => user.onEvent("", mask));
    }
    for (const user of users.get(watch) ?? []) {
      const folder = user.#folders.get(watch)!;
      if (mask & IN.IGNORED) user.#folders.delete(watch);
      else if (name !== "") user.onEvent(folder === "" ? name : `${folder}/${name}`, mask);
    }
    if (mask & IN.IGNORED) users.delete(watch);
  }
}
