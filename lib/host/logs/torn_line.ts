import { closeSync, fstatSync, openSync, readSync } from "node:fs";
import { SECOND } from "../../base/mod.ts";

/** A file that was written this recently may end inside another process's write. */
const WRITING_MS = 1 * SECOND;

/** Whether a log ends inside a line that nobody will finish. */
export function hasTornLine(path: string): boolean {
  const fd = openSync(path, "r");
  try {
    const { size, mtimeMs } = fstatSync(fd);
    if (size === 0 || Math.abs(Date.now() - mtimeMs) < WRITING_MS) return false;
    const last = Buffer.alloc(1);
    readSync(fd, last, { position: size - 1 });
    return last.toString() !== "\n";
  } finally {
    closeSync(fd);
  }
}
