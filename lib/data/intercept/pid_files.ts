import { lstatSync, readdirSync, readFileSync, unlinkSync } from "node:fs";
import { KIB, tolerating } from "../../base/mod.ts";
import { interceptedSinceMs } from "./write_log.ts";

/** The lock of a numbered socket is a pid file too. Another `*.lock` may tell its program that it has to recover. */
const PID_FILE_NAME = /\.pid$|^\..+\.\d+\.lock$/;
const PID_FILE_BYTES_MAX = KIB;
/** The search ends after so many names, the nearest to the top first, so that many files do not delay a start. */
const NAMES_MAX = 10_000;
const UNUSABLE = ["ENOENT", "EACCES"];

/**
 * Removes the pid files of a data folder whose program does not run, and returns their paths. On another machine or in
 * another sandbox their numbers belong to other processes, so the program would think that it is running already.
 *
 * A file that a running `cell exec` may have written stays, because it keeps a second server away from the data.
 */
export function removePidFiles(folder: string): string[] {
  const [parents, removed] = [[""], [] as string[]];
  const beforeMs = interceptedSinceMs(folder);
  let names = 0;
  for (const parent of parents) {
    for (const entry of tolerating(UNUSABLE, () => readdirSync(`${folder}/${parent}`, { withFileTypes: true })) ?? []) {
      if (++names > NAMES_MAX) return removed;
      const path = parent + entry.name;
      if (entry.isDirectory()) parents.push(`${path}/`);
      if (!entry.isFile() || !PID_FILE_NAME.test(entry.name)) continue;
      if (tolerating(UNUSABLE, () => removeIfPid(`${folder}/${path}`, beforeMs))) removed.push(path);
    }
  }
  return removed;
}

/** A pid file is empty if the crash came just after its creation. */
function removeIfPid(path: string, beforeMs: number): boolean {
  const { size, mtimeMs } = lstatSync(path);
  const isPid = mtimeMs < beforeMs && size <= PID_FILE_BYTES_MAX &&
    /^(?:-?\d{1,7}(?:\n|$)|$)/.test(readFileSync(path, "latin1"));
  if (isPid) unlinkSync(path);
  return isPid;
}
