import { MS } from "../../../base/mod.ts";

/** The maximum age of the cached time, apart from event-loop lag. */
export const COARSE_MS = 25 * MS;

/**
 * A cached clock for uses that tolerate an error of some milliseconds. Reading it costs 1 ns, compared with 35 to 60
 * for `performance.now`. Its timer runs only while it is being read, and does not keep the process alive.
 */
export class CoarseClock {
  #now = 0;
  #isFresh = false;

  /** Milliseconds of `performance.now`, at most about `COARSE_MS` ago. */
  now(): number {
    if (!this.#isFresh) this.#read();
    return this.#now;
  }

  #read(): void {
    this.#now = performance.now();
    this.#isFresh = true;
    setTimeout(() => this.#isFresh = false, COARSE_MS).unref();
  }
}
