import {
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
import { ownedFile } from "./owned_file.ts";
import { syncFile, syncPath } from "./sync_path.ts";

const { O_CREAT, O_EXCL, O_WRONLY } = constants;
const OWNER_READS_AND_WRITES = 0o600;
/** A temporary file older than this was left by a crash. */
const ORPHAN_MS = 1 * MINUTE;

/**
 * Atomically creates a file that only its owner may read, unless it exists. Returns whether it did; of several racing
 * processes exactly one succeeds. After a crash or power failure the file is complete or absent. Throws like
 * `replaceFile`.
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
 * Atomically creates or replaces a file, by default readable only by its owner. After a crash or power failure, either
 * the old or the new file is complete. Throws RESOURCE_EXHAUSTED if the disk is full, and FAILED_PRECONDITION for other
 * errors.
 */
export function replaceFile(path: string, content: string | Uint8Array, mode: number = OWNER_READS_AND_WRITES): void {
  write(path, content, mode, (temporary) => {
    renameSync(temporary, path);
    return true;
  });
}

/**
 * Writes the content to a temporary file in the same folder. `publish` moves that to `path`, and returns whether it
 * did.
 */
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
  using file = ownedFile(openSync(path, O_WRONLY | O_CREAT | O_EXCL, mode));
  // The umask may have cleared bits of the mode.
  fchmodSync(file.fd, mode);
  for (let written = 0; written < bytes.length;) written += writeSync(file.fd, bytes, written);
  // Sync before publishing, so that a power failure cannot leave the name without its contents.
  syncFile(file.fd);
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
