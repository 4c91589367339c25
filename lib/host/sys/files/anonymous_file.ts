import { closeSync, openSync, unlinkSync, writeSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { newMemfd } from "../memory/memfd.ts";
import { currentPlatform } from "../ffi/platform_table.ts";

/** What `/proc` shows for such a file: it is no memory that processes share. */
const LABEL = "cell-text";
const OWNER_READS_AND_WRITES = 0o600;

/**
 * A file with this text and without a name, as a descriptor. No other user can put another text there. On macOS `/dev/fd/N` gives
 * the text only once: see `rereadableFile`.
 */
export function anonymousFile(text: string | Uint8Array): number {
  const fd = currentPlatform().memory.kinds.includes("memfd") ? newMemfd(LABEL) : unlinkedFile();
  try {
    // At a position, so that reading begins at the start also where /dev/fd shares it.
    const bytes = Buffer.from(text);
    writeSync(fd, bytes, 0, bytes.length, 0);
    return fd;
  } catch (error) {
    closeSync(fd);
    throw error;
  }
}

function unlinkedFile(): number {
  const path = join(tmpdir(), `cell-${crypto.randomUUID()}`);
  const fd = openSync(path, "wx+", OWNER_READS_AND_WRITES);
  unlinkSync(path);
  return fd;
}
