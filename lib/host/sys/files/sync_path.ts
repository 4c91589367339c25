import { fsyncSync, openSync } from "node:fs";
import { errnoName } from "../ffi/errno.ts";
import { libc } from "../ffi/libc.ts";
import { currentPlatform } from "../ffi/platform_table.ts";
import { systemCall } from "../ffi/system_call.ts";
import { ownedFile } from "./owned_file.ts";

/** The errors of a file system that does not support a full sync, such as a network share. */
const UNSUPPORTED: readonly string[] = ["ENOTSUP", "EOPNOTSUPP", "EINVAL", "ENOTTY"];

/** Syncs a file's contents or a folder's entries to disk, so that they survive a power failure. */
export function syncPath(path: string | Buffer): void {
  using file = ownedFile(openSync(path, "r"));
  syncFile(file.fd);
}

/** Syncs the whole file system that has `folder`. It blocks for the writes of other programs too. Only on Linux. */
export function syncFileSystem(folder: string): void {
  using file = ownedFile(openSync(folder, "r"));
  systemCall(`syncing the disk of ${folder}`, "syncfs", file.fd);
}

/** Like `syncPath`, for an open file. */
export function syncFile(fd: number): void {
  fsyncSync(fd);
  flushDriveCache(fd);
}

/**
 * Completes an fsync. On macOS fsync only hands the data to the drive, which may lose or reorder it. This call blocks until the
 * drive of `fd` has stored all that it was handed, of every file. It does nothing on Linux. Throws like the functions of `node:fs`.
 */
export function flushDriveCache(fd: number): void {
  const { fullSyncCommand } = currentPlatform();
  if (fullSyncCommand === undefined) return;
  while (libc().fcntl!(fd, fullSyncCommand) === -1) {
    const code = errnoName(libc().errno());
    if (UNSUPPORTED.includes(code)) return;
    if (code !== "EINTR") throw Object.assign(new Error(`${code}: the drive has not stored the data, fcntl`), { code });
  }
}
