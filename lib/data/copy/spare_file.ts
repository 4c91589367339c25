/**
 * Replaces a small file on a full disk. `NAME.spare` keeps a block for the next contents, and the two files then swap
 * their names. A file system that copies on write, such as btrfs, may need room all the same.
 */
import { closeSync, existsSync, ftruncateSync, linkSync, openSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { isDiskFull, succeeds } from "../../base/mod.ts";
import { replaceFile, syncFile, syncPath } from "../../host/sys/mod.ts";

/**
 * Like `replaceFile`, but uses the spare file if the disk is full. With `keepsSpare`, it leaves one for the next call if
 * there is room.
 */
export function replaceWithSpare(path: string, text: string, keepsSpare: boolean): void {
  const spare = `${path}.spare`;
  try {
    replaceFile(path, text);
  } catch (error) {
    if (!isDiskFull((error as Error).cause) || !succeeds(() => swapIn(spare, path, text))) throw error;
  }
  if (!keepsSpare) removeSpare(path);
  else if (!existsSync(spare)) succeeds(() => replaceFile(spare, text));
}

/** Removes what `replaceWithSpare` has left beside a file. */
export function removeSpare(path: string): void {
  for (const suffix of ["spare", "old"]) rmSync(`${path}.${suffix}`, { force: true });
}

function swapIn(spare: string, path: string, text: string): void {
  const fd = openSync(spare, "r+");
  try {
    writeFileSync(fd, text);
    ftruncateSync(fd, Buffer.byteLength(text));
    syncFile(fd);
  } finally {
    closeSync(fd);
  }
  // The link keeps the old block, which another writer would otherwise take.
  const old = `${path}.old`;
  rmSync(old, { force: true });
  linkSync(path, old);
  renameSync(spare, path);
  syncPath(dirname(path));
  renameSync(old, spare);
}
