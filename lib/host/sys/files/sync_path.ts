import { closeSync, fsyncSync, openSync } from "node:fs";

/** Makes what a file holds, or which names a folder has, survive a loss of power. */
export function syncPath(path: string): void {
  const fd = openSync(path, "r");
  try {
    fsyncSync(fd);
  } finally {
    closeSync(fd);
  }
}
