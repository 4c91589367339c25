import { statSync } from "node:fs";
import { SECOND } from "../../base/mod.ts";

/**
 * A change leaves no trace in the time of a directory that was changed just before: file systems count in steps, of two
 * seconds at most. So nothing is remembered for that long after a change.
 */
export const SETTLED_MS = 2 * SECOND;
/** Of more things than this everything is forgotten; it is found again. */
const KEYS_MAX = 256;

/** Remembers what was found in a directory until something comes to it, goes from it or is renamed in it. */
export class FolderScanCache<T> {
  readonly #found = new Map<string, T>();
  #state = "";

  /** Returns what `scan` found in the directory at `path` for `key`. Throws as `scan` does, and when there is no directory. */
  get(path: string, key: string, scan: () => T): T {
    const { dev, ino, mtimeMs } = statSync(path);
    const state = `${dev} ${ino} ${mtimeMs}`;
    // A time to come is one of a clock that was set back: then nobody knows how old it is.
    const ageMs = Date.now() - mtimeMs;
    if (state !== this.#state || ageMs < SETTLED_MS || this.#found.size > KEYS_MAX) this.#found.clear();
    this.#state = state;
    const known = this.#found.get(key);
    if (known !== undefined) return known;
    // The time is old, so every change from here on is seen in it.
    const found = scan();
    if (ageMs >= SETTLED_MS) this.#found.set(key, found);
    return found;
  }
}
