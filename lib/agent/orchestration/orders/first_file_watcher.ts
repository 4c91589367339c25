import { type FSWatcher, watch } from "node:fs";
import { MS, orElse } from "../../../base/mod.ts";
import { hasData } from "./service_files.ts";

/** The maximum number of watched folders per service. Files in further folders are found only by periodic polling. */
const WATCHED_MAX = 64;
/**
 * A search for a service's data files is slow if it takes longer than this, as with thousands of packaged files. A slow
 * search's result is cached for `REST_FACTOR` times its duration, or until a folder changes.
 */
const SLOW_MS = 5 * MS;
const REST_FACTOR = 20;

/** The watchers of a service without files. */
interface Watch {
  readonly folders: Map<string, FSWatcher>;
  restsUntilMs: number;
}

/**
 * Detects at once when a service creates its first data file, so that other nodes learn of the data even if this node
 * fails a moment later.
 */
export class FirstFileWatcher {
  readonly #watches = new Map<string, Watch>();

  /** `onChange` is called once when a watched folder changes. The next `hasData` watches again. */
  constructor(private readonly onChange: (service: string) => void) {}

  /** Whether a service has files of its own. Its folders are watched while it has none. */
  hasData(service: string): boolean {
    const startedAtMs = performance.now();
    const current = this.#watches.get(service) ?? { folders: new Map(), restsUntilMs: 0 };
    if (startedAtMs < current.restsUntilMs) return false;
    // Search without watchers first, because a service that has files needs none. This is cheap, since most searches
    // end in the first folder.
    if (current.folders.size === 0 && hasData(service)) return true;
    this.#watches.set(service, current);
    const isFound = hasData(service, (folder) => this.#watch(service, current, folder));
    const tookMs = performance.now() - startedAtMs;
    if (isFound) this.forget(service);
    else if (tookMs > SLOW_MS && current.folders.size > 0) current.restsUntilMs = startedAtMs + REST_FACTOR * tookMs;
    return isFound;
  }

  /** Ends the watch of a service. */
  forget(service: string): void {
    for (const watcher of this.#watches.get(service)?.folders.values() ?? []) watcher.close();
    this.#watches.delete(service);
  }

  /** Watches a folder. If it is missing or the system has no watch left, the next search tries again. */
  #watch(service: string, { folders }: Watch, folder: string): void {
    if (folders.has(folder) || folders.size >= WATCHED_MAX) return;
    const onEvent = (): void => {
      this.forget(service);
      this.onChange(service);
    };
    const watcher = orElse(() => watch(folder, { persistent: false }, onEvent), undefined);
    if (watcher !== undefined) folders.set(folder, watcher.on("error", () => this.forget(service)));
  }
}
