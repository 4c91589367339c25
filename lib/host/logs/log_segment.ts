import { tolerating } from "../../base/mod.ts";
import { fstatSync, openSync, readSync, statSync } from "node:fs";
import type { LogPaths } from "./log_paths.ts";
import { ownedFile } from "../sys/mod.ts";

/**
 * A snapshot of one log file's identity and size. The file is identified by its inode, since a rotation renames it, and
 * by its creation time, since inodes are reused.
 */
export interface LogSegment {
  readonly paths: LogPaths;
  readonly inode: number;
  readonly bornMs: number;
  readonly sizeBytes: number;
  readonly modifiedMs: number;
}

/** Returns a snapshot of a log's current or old file; undefined if it does not exist. */
export function segmentAt(paths: LogPaths, which: keyof LogPaths): LogSegment | undefined {
  const found = statSync(paths[which], { throwIfNoEntry: false });
  if (found === undefined || !found.isFile()) return undefined;
  return { paths, inode: found.ino, bornMs: found.birthtimeMs, sizeBytes: found.size, modifiedMs: found.mtimeMs };
}

/**
 * Reads up to `length` bytes of a segment, even if it has been rotated. Returns undefined if the file is gone. Each
 * call reopens the file, so that reading many logs does not hold many descriptors.
 */
export function readSegment(
  { paths, inode, bornMs }: LogSegment,
  position: number,
  length: number,
): Uint8Array | undefined {
  for (const path of [paths.current, paths.old]) {
    const fd = tolerating(["ENOENT"], () => openSync(path, "r"));
    if (fd === undefined) continue;
    using _ = ownedFile(fd);
    const { ino, birthtimeMs } = fstatSync(fd);
    if (ino !== inode || birthtimeMs !== bornMs) continue;
    const bytes = new Uint8Array(length);
    return bytes.subarray(0, readSync(fd, bytes, 0, length, position));
  }
  return undefined;
}
