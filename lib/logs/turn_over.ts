/**
 * The log of a sandboxed worker. The worker may write its two files and nothing else in `logs/`, so it could not open a new
 * file after a rename. Its log is rotated in place instead: copied to the old file, then emptied.
 */
import { closeSync, fstatSync, ftruncateSync, openSync, readSync, statSync, writeSync } from "node:fs";
import { KIB } from "../base/mod.ts";
import { type LogPaths, logPaths } from "./log_paths.ts";

const LOG_MODE = 0o600;
const BLOCK_BYTES = 64 * KIB;

/** Makes both files of an instance's log, and returns their paths. None on a disk that takes no file: lines are lost then. */
export function makeLogFiles(instance: string): string[] {
  try {
    const { current, old } = logPaths(instance);
    for (const path of [current, old]) closeSync(openSync(path, "a", LOG_MODE));
    return [current, old];
  } catch {
    return [];
  }
}

/** Moves the last `bytesMax` of the current file into the old one. The current file is emptied on a full disk, too. */
export function turnOver({ current, old }: LogPaths, bytesMax: number): void {
  const source = openSync(current, "r+");
  try {
    const target = openSync(old, "w", LOG_MODE);
    try {
      copy(source, target, Math.max(0, fstatSync(source).size - bytesMax), bytesMax);
    } finally {
      closeSync(target);
    }
  } finally {
    ftruncateSync(source);
    closeSync(source);
  }
}

/** For the agent: keeps the bound of a log whose worker does not, because a child or hostile code writes past it. */
export function boundLog(instance: string, bytesMax: number): void {
  const paths = logPaths(instance);
  const sizeOf = (path: string): number => statSync(path, { throwIfNoEntry: false })?.size ?? 0;
  // The worker rotates at the bound itself, and two who rotate at once would lose lines.
  if (sizeOf(paths.current) >= 2 * bytesMax || sizeOf(paths.old) >= 4 * bytesMax) turnOver(paths, 2 * bytesMax);
}

function copy(source: number, target: number, start: number, bytesMax: number): void {
  const block = Buffer.allocUnsafe(BLOCK_BYTES);
  for (let copied = 0, count = 1; count > 0 && copied < bytesMax; copied += count) {
    count = readSync(source, block, 0, BLOCK_BYTES, start + copied);
    writeSync(target, block, 0, count);
  }
}
