/**
 * The log of a sandboxed worker. The worker may write its two files and nothing else in `logs/`, so it could not open a new
 * file after a rename. Its log is rotated in place instead: copied to the old file, then emptied.
 *
 * A line that a child writes directly between these two steps is lost. Turned down: a writable folder, where the worker
 * could plant a symlink that the agent follows.
 */
import { closeSync, fstatSync, ftruncateSync, openSync, readSync, writeSync } from "node:fs";
import { KIB, orElse } from "../../base/mod.ts";
import { type LogPaths, logPaths } from "./log_paths.ts";
import { ownedFile } from "../sys/mod.ts";

/** The mode of log files: only this user may read the output of services. */
export const LOG_MODE = 0o600;
const BLOCK_BYTES = 64 * KIB;

/**
 * Creates both files of an instance's log, and returns their paths. Returns none if that fails; the output is then
 * lost.
 */
export function makeLogFiles(instance: string): string[] {
  return orElse(() => {
    const { current, old } = logPaths(instance);
    for (const path of [current, old]) closeSync(openSync(path, "a", LOG_MODE));
    return [current, old];
  }, []);
}

/** Moves the last `bytesMax` of the current file into the old one. The current file is emptied on a full disk, too. */
export function copyTruncate({ current, old }: LogPaths, bytesMax: number): void {
  const source = openSync(current, "r+");
  try {
    using target = ownedFile(openSync(old, "w", LOG_MODE));
    copyLog(source, target.fd, Math.max(0, fstatSync(source).size - bytesMax), bytesMax);
  } finally {
    ftruncateSync(source);
    closeSync(source);
  }
}

/** Appends at most `bytesMax` of `source`, from `start` on, to `target`. Returns how many bytes that were. */
export function copyLog(source: number, target: number, start: number, bytesMax: number): number {
  const block = Buffer.allocUnsafe(BLOCK_BYTES);
  let copied = 0;
  for (let count = 1; count > 0 && copied < bytesMax; copied += count) {
    count = readSync(source, block, 0, BLOCK_BYTES, start + copied);
    writeSync(target, block, 0, count);
  }
  return copied;
}
