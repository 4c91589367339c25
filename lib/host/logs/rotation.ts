/**
 * When a writer rotates its log. A rotation replaces the old file, so the writer waits until the agent has archived that
 * file. The agent says so by setting the file's time to 1970, which a sandboxed writer can see and any write undoes.
 */
import { futimesSync, statfsSync, type Stats, statSync } from "node:fs";
import { MIB } from "../../base/mod.ts";
import { linePrefix, LOSS_NOTE } from "./log_line.ts";
import type { LogPaths } from "./log_paths.ts";

/** The size at which a log is rotated. Together with the old file, a log takes twice this on disk. */
export const LOG_BYTES_MAX = 4 * MIB;
/** The size at which a log is rotated although its old file is not archived: the longest burst that loses no line. */
export const WAITING_BYTES_MAX = 64 * MIB;
/** A log that waits for the agent takes at most this part of the disk's free space. */
const WAITING_SHARE = 1 / 8;

/** Returns `LOSS_NOTE` as a line of a file. */
export function lossLine(): string {
  return `${linePrefix(Date.now(), "system")}${LOSS_NOTE}\n`;
}

/** Whether an old file has lines that the archive lacks. */
export function isUnarchived(old: Stats | undefined): boolean {
  return old !== undefined && old.size > 0 && old.mtimeMs !== 0;
}

/** Lets the writer replace an old file. */
export function markArchived(fd: number): void {
  futimesSync(fd, new Date(0), new Date(0));
}

/** Returns the size up to which a log may grow now, and whether a rotation would drop lines. */
export function nextRotation({ old }: LogPaths): { readonly atBytes: number; readonly isLossy: boolean } {
  if (!isUnarchived(statSync(old, { throwIfNoEntry: false }))) return { atBytes: LOG_BYTES_MAX, isLossy: false };
  const { bavail, bsize } = statfsSync(old);
  const atBytes = Math.max(LOG_BYTES_MAX, Math.min(WAITING_BYTES_MAX, bavail * bsize * WAITING_SHARE));
  return { atBytes, isLossy: true };
}
