import {
  closeSync,
  constants,
  fchmodSync,
  linkSync,
  openSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  writeSync,
} from "node:fs";
import { basename, dirname, join } from "node:path";
import { CellError, errorCode, isDiskFull, MINUTE } from "../../../base/mod.ts";
import { syncFile, syncPath } from "./sync_path.ts";

const { O_CREAT, O_EXCL, O_WRONLY } = constants;
const OWNER_READS_AND_WRITES = 0o600;
/** A file that has been written for longer than this was left by a crash. */
const ORPHAN_MS = 1 * MINUTE;
/** The system's errors for a disk without room. */

/**
 * Makes a file that only its owner may read, unless the name is taken. Returns whether it made it: of many processes that
 * try at once, one does. After a crash or a loss of power there is the whole file or none. Throws as `replaceFile`.
 */
export function createFile(path: string, content: string | Uint8Array): boolean {
  return write(path, content, OWNER_READS_AND_WRITES, (temporary) => {
    try {
      linkSync(temporary, path);
      return true;
    } catch (error) {
      if (errorCode(error) === "EEXIST") return false;
      throw error;
    } finally {
      rmSync(temporary, { force: true });
    }
  });
}

/**
 * Makes or replaces a file; only its owner may read it unless `mode` says otherwise. After a crash or a loss of power there
 * is the whole old file or the whole new one. Throws RESOURCE_EXHAUSTED when the disk is full, else FAILED_PRECONDITION.
 */
export function replaceFile(path: string, content: string | Uint8Array, mode: number = OWNER_READS_AND_WRITES): void {
  write(path, content, mode, (temporary) => {
    renameSync(temporary, path);
    return true;
  });
}

/** Writes the content beside its place; `publish` gives it its name and returns whether it did. */
function write(
  path: string,
  content: string | Uint8Array,
  mode: number,
  publish: (temporary: string) => boolean,
): boolean {
  const folder = dirname(path);
  const prefix = `.${basename(path)}.`;
  const temporary = join(folder, `${prefix}${crypto.randomUUID()}`);
  let isPublished = false;
  try {
    removeOrphans(folder, prefix);
    writeAndSync(temporary, typeof content === "string" ? new TextEncoder().encode(content) : content, mode);
    isPublished = publish(temporary);
    syncPath(folder);
    return isPublished;
  } catch (error) {
    rmSync(temporary, { force: true });
    throw unwritable(path, isPublished, error);
  }
}

function removeOrphans(folder: string, prefix: string): void {
  const before = Date.now() - ORPHAN_MS;
  for (const name of readdirSync(folder)) {
    if (!name.startsWith(prefix)) continue;
    const path = join(folder, name);
    const found = statSync(path, { throwIfNoEntry: false });
    if (found !== undefined && found.mtimeMs < before) rmSync(path, { force: true });
  }
}

function writeAndSync(path: string, bytes: Uint8Array, mode: number): void {
  const fd = openSync(path, O_WRONLY | O_CREAT | O_EXCL, mode);
  try {
    // The umask may have taken from the mode.
    fchmodSync(fd, mode);
    for (let written = 0; written < bytes.length;) written += writeSync(fd, bytes, written);
    // A name that survives a loss of power has to come with its bytes.
    syncFile(fd);
  } finally {
    closeSync(fd);
  }
}

function unwritable(path: string, isPublished: boolean, error: unknown): CellError {
  const isFull = isDiskFull(error);
  const why = isFull ? "the disk is full" : (error as Error).message;
  const state = isPublished ? "It is there, but a loss of power may undo it." : "Nothing was changed.";
  const advice = isFull ? " Make room and try again." : "";
  return new CellError(
    isFull ? "RESOURCE_EXHAUSTED" : "FAILED_PRECONDITION",
    `writing ${path}: ${why}. ${state}${advice}`,
    { cause: error },
  );
}
