import { readFileSync, statSync } from "node:fs";
import { basename, dirname } from "node:path";
import { tolerating } from "../../base/mod.ts";
import { pidFilesIn, removePidFilesBefore } from "../../host/sys/mod.ts";
import { interceptedSinceMs } from "./write_log.ts";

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
  return removePidFilesBefore(folder, interceptedSinceMs(folder));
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
