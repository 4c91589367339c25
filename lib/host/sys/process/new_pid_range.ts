import { SECOND } from "../../../base/mod.ts";

/** All processes are listed at this interval, because the pids may have wrapped around unnoticed. */
export const FULL_LISTING_MS: number = 1 * SECOND;

/**
 * Decides which pids a search for new processes must cover. Linux gives out pids in rising order, but a process appears
 * only some time after it got its pid. So the range begins at the full listing before the last one.
 */
export class NewPidRange {
  #firstPid = 0;
  #listed = { atMs: -Infinity, lastPid: 0 };

  /** Returns the lowest pid to list, or 0 for all. `lastPid` is the pid that Linux gave out last. */
  firstPid(lastPid: number, nowMs: number): number {
    const listed = this.#listed;
    if (nowMs - listed.atMs < FULL_LISTING_MS) {
      return this.#firstPid <= listed.lastPid && listed.lastPid <= lastPid ? this.#firstPid : 0;
    }
    this.#firstPid = listed.lastPid;
    this.#listed = { atMs: nowMs, lastPid };
    return 0;
  }
}
