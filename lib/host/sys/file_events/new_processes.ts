import { openSync } from "node:fs";
import { orElse, SECOND } from "../../../base/mod.ts";
import { libc } from "../ffi/libc.ts";
import { folderEntries } from "./folder_entries.ts";
import { ownedFile } from "../files/owned_file.ts";

/** All processes are listed at this interval, because the pids may have wrapped around unnoticed. */
const FULL_LISTING_MS = 1 * SECOND;
/** In /proc, the position of a process is its pid plus this number (`TGID_OFFSET` in Linux). */
const PID_POSITION = 258;
const SEEK_SET = 0;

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

/** Lists the processes from `firstPid` on, at no cost for the others. Undefined if /proc cannot be listed. */
export function pidsFrom(firstPid: number): number[] | undefined {
  return orElse(() => {
    using folder = ownedFile(openSync("/proc", "r"));
    libc().lseek(folder.fd, PID_POSITION + firstPid, SEEK_SET);
    return Array.from(folderEntries(folder.fd), ({ name }) => Number(name)).filter((pid) => pid >= firstPid);
  }, undefined);
}
