import { statSync } from "node:fs";
import { SECOND } from "../../../base/mod.ts";

/**
 * Nothing is cached for this long after a directory has changed. Timestamps have a granularity of up to two seconds, so
 * a second change may not alter the mtime.
 */
export const SETTLED_MS = 2 * SECOND;
/** The maximum number of cached keys. Beyond it the cache is cleared. */
const KEYS_MAX = 256;

/** Caches scans of a directory until an entry is added, removed or renamed. */
export class FolderScanCache<T> {
  readonly #found = new Map<string, T>();
  #state = "";

  /** Returns what `scan` found in the directory at `path` for `key`. Throws as `scan` does, and when there is no directory. */
  get(path: string, key: string, scan: () => T): T {
    const { dev, ino, mtimeMs } = statSync(path);
    const state = `${dev} ${ino} ${mtimeMs}`;
    // An mtime in the future, after the clock was set back, gives a negative age and disables the cache.
    const ageMs = Date.now() - mtimeMs;
    if (state !== this.#state || ageMs < SETTLED_MS || this.#found.size > KEYS_MAX) this.#found.clear();
    this.#state = state;
    const known = this.#found.get(key);
    if (known !== undefined) return known;
    // Cache the result only if the mtime is old enough to reveal every later change.
    const found = scan();
    if (ageMs >= SETTLED_MS) this.#found.set(key, found);
    return found;
  }
}
