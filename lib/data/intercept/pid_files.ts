import { lstatSync, readdirSync, readFileSync, statSync, unlinkSync } from "node:fs";
import { basename, dirname } from "node:path";
import { KIB, tolerating } from "../../base/mod.ts";
import { interceptedSinceMs } from "./write_log.ts";

/** The lock of a numbered socket is a pid file too. Another `*.lock` may tell its program that it has to recover. */
const PID_FILE_NAME = /\.pid$|^\..+\.\d+\.lock$/;
const PID_FILE_BYTES_MAX = KIB;
/** The search ends after so many names, the nearest to the top first, so that many files do not delay a start. */
const NAMES_MAX = 10_000;
const UNUSABLE = ["ENOENT", "EACCES"];
/** The index of the line with the status in `postmaster.pid`, and the first version of PostgreSQL that writes it. */
const STATUS_LINE = 7;
const STATUS_VERSION_MIN = 10;

/**
 * Removes the pid files of a data folder whose program does not run, and returns their paths. On another machine or in
 * another sandbox their numbers belong to other processes, so the program would think that it is running already.
 *
 * A file that a running `cell exec` may have written stays, because it keeps a second server away from the data.
 */
export function removePidFiles(folder: string): string[] {
  const beforeMs = interceptedSinceMs(folder);
  return [...pidFilesIn(folder)].filter((path) =>
    tolerating(UNUSABLE, () => removeIfPid(`${folder}/${path}`, beforeMs))
  );
}

/**
 * Whether a PostgreSQL in the folder still refuses queries. It opens its port before it recovers, so this reads the
 * status in its pid file, as `pg_ctl` does.
 */
export function isRecovering(folder: string): boolean {
  const read = (path: string): string | undefined => {
    const file = `${folder}/${path}`;
    return tolerating(UNUSABLE, () => statSync(file).isFile() ? readFileSync(file, "latin1") : undefined);
  };
  const path = pidFilesIn(folder).find((one) => basename(one) === "postmaster.pid");
  if (path === undefined || Number(read(`${dirname(path)}/PG_VERSION`)) < STATUS_VERSION_MIN) return false;
  const lines = read(path)?.split("\n");
  return lines !== undefined && ["", "starting"].includes(lines[STATUS_LINE] ?? "");
}

/** Yields the relative paths of the files that are named like pid files. */
function* pidFilesIn(folder: string): Generator<string, undefined> {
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
