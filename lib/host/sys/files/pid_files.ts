/** Finds the files by which a program tells that it runs, and which a crash leaves behind. */
import { lstatSync, readdirSync, readFileSync, unlinkSync } from "node:fs";
import { KIB, tolerating } from "../../../base/mod.ts";

/** The lock of a numbered socket is a pid file too. Another `*.lock` may tell its program that it has to recover. */
const PID_FILE_NAME = /\.pid$|^\..+\.\d+\.lock$/;
const PID_FILE_BYTES_MAX = KIB;
/** The search ends after so many names, the nearest to the top first, so that many files do not delay a start. */
const NAMES_MAX = 10_000;
const UNUSABLE = ["ENOENT", "EACCES", "ENAMETOOLONG"];

/** Removes the pid files in a folder that were written before `beforeMs`, and returns their relative paths. */
export function removePidFilesBefore(folder: string, beforeMs: number): string[] {
  return [...pidFilesIn(folder)].filter((path) =>
    tolerating(UNUSABLE, () => removeIfPid(`${folder}/${path}`, beforeMs))
  );
}

/** Yields the relative paths of the files that are named like pid files. */
export function* pidFilesIn(folder: string): Generator<string, undefined> {
  const parents = [""];
  let names = 0;
  for (const parent of parents) {
    for (const entry of tolerating(UNUSABLE, () => readdirSync(`${folder}/${parent}`, { withFileTypes: true })) ?? []) {
      if (++names > NAMES_MAX) return;
      const path = parent + entry.name;
      if (entry.isDirectory()) parents.push(`${path}/`);
      if (entry.isFile() && PID_FILE_NAME.test(entry.name)) yield path;
    }
  }
}

/** A pid file is empty if the crash came just after its creation. */
function removeIfPid(path: string, beforeMs: number): boolean {
  const { size, mtimeMs } = lstatSync(path);
  const isPid = mtimeMs < beforeMs && size <= PID_FILE_BYTES_MAX &&
    /^(?:-?\d{1,7}(?:\n|$)|$)/.test(readFileSync(path, "latin1"));
  if (isPid) unlinkSync(path);
  return isPid;
}
