import { tolerating } from "../../base/mod.ts";
import { constants, fstatSync, openSync, readSync } from "node:fs";
import { type LogPaths, logPaths } from "./log_paths.ts";
import { ownedFile } from "../sys/mod.ts";

const HEAD_BYTES = 64;
/** A reader does not block on a pipe that stands in a log's place. */
const READ = constants.O_RDONLY | constants.O_NONBLOCK;

/**
 * A snapshot of one log file's identity and size. The file is identified by its first bytes, which have a timestamp,
 * since a rotation renames it or copies it.
 */
export interface LogSegment {
  readonly paths: LogPaths;
  readonly inode: number;
  readonly head: string;
  readonly sizeBytes: number;
  readonly modifiedMs: number;
}

/** Returns the existing uncompressed files of a log, newest first. */
export function segmentsOf(log: string): LogSegment[] {
  const paths = logPaths(log);
  const current = segmentAt(paths, "current");
  const old = segmentAt(paths, "old");
  // The log may have been rotated between the two checks.
  return [current, old?.inode === current?.inode ? undefined : old].filter((part) => part !== undefined);
}

function segmentAt(paths: LogPaths, which: keyof LogPaths): LogSegment | undefined {
  const fd = tolerating(["ENOENT"], () => openSync(paths[which], READ));
  if (fd === undefined) return undefined;
  using _ = ownedFile(fd);
  const found = fstatSync(fd);
  if (!found.isFile()) return undefined;
  // The time of an archived file is 1970.
  const modifiedMs = Math.floor(found.mtimeMs || found.ctimeMs);
  return { paths, inode: found.ino, head: headOf(fd), sizeBytes: found.size, modifiedMs };
}

/**
 * Reads `length` bytes of a segment, even if it has been rotated. Returns undefined if they are gone. Each call reopens
 * the file, so that reading many logs does not hold many descriptors.
 */
export function readSegment({ paths, inode, head }: LogSegment, position: number, length: number): Buffer | undefined {
  for (const path of [paths.current, paths.old]) {
    const fd = tolerating(["ENOENT"], () => openSync(path, READ));
    if (fd === undefined) continue;
    using _ = ownedFile(fd);
    if (path === paths.current && fstatSync(fd).ino !== inode) continue;
    const bytes = readAt(fd, position, length);
    // The head is checked after the read, because the file may be emptied and written again at any time.
    if (bytes.length === length && headOf(fd).startsWith(head)) return bytes;
  }
  return undefined;
}

/** Reads up to `length` bytes of a file. */
export function readAt(fd: number, position: number, length: number): Buffer {
  const bytes = Buffer.allocUnsafe(length);
  return bytes.subarray(0, readSync(fd, bytes, 0, length, position));
}

/** Returns a file's first bytes. They include the first timestamp, and so identify the contents. */
export function headOf(fd: number): string {
  return readAt(fd, 0, HEAD_BYTES).toString("latin1");
}
