import { openSync, unlinkSync, writeSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { isMarkedAsSandboxed } from "../confinement/sandbox_mark.ts";
import { newMemfd } from "../memory/memfd.ts";
import { currentPlatform } from "../ffi/platform_table.ts";
import { closingOnFailure } from "./owned_file.ts";

/** The name that `/proc` shows for a file from `anonymousFile`, to distinguish it from shared memory. */
const LABEL = "cell-text";
const OWNER_READS_AND_WRITES = 0o600;

/**
 * Creates an unnamed file with this text, and returns its descriptor. No other user can change it. On macOS,
 * `/dev/fd/N` can be read only once: see `rereadableFile`.
 */
export function anonymousFile(text: string | Uint8Array): number {
  const fd = currentPlatform().memory.kinds.includes("memfd") ? memoryFile() : unlinkedFile();
  const bytes = Buffer.from(text);
  // A positioned write leaves the offset at 0, for platforms where /dev/fd shares the offset.
  closingOnFailure(fd, () => writeSync(fd, bytes, 0, bytes.length, 0));
  return fd;
}

/** The sandbox of a lent service refuses a memfd, whose size nothing bounds. Its /tmp is private, and in memory. */
function memoryFile(): number {
  try {
    return newMemfd(LABEL);
  } catch (error) {
    if (!isMarkedAsSandboxed()) throw error;
    return unlinkedFile();
  }
}

function unlinkedFile(): number {
  const path = join(tmpdir(), `cell-${crypto.randomUUID()}`);
  const fd = openSync(path, "wx+", OWNER_READS_AND_WRITES);
  unlinkSync(path);
  return fd;
}
