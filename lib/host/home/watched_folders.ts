/** The folders that the agent uses on other disks than the home's. It can do without such a disk if that hangs. */
import { realpathSync } from "node:fs";
import { join } from "node:path";
import { Notifier, orElse } from "../../base/mod.ts";
import { home } from "./home_paths.ts";
import { hungDiskAt } from "./hung_disks.ts";
import { mountPointOf } from "./mount_point.ts";

/** The real path of each folder's mount point, by folder. */
export const watchedFolders: Map<string, string> = new Map();
/** Tells of each change by the functions below. */
export const watchedFoldersChanged: Notifier = new Notifier();

/** Finds a folder's disk, and watches the folder unless that is the home's. Never throws. */
export function watchFolder(folder: string): void {
  if (hungDiskAt(folder) !== undefined) return;
  const mountPoint = orElse(() => mountPointOf(folder), "/");
  // The agent cannot do without a disk through which it reaches its home.
  if (orElse(() => `${realpathSync(home())}/`.startsWith(join(mountPoint, "/")), true)) return unwatchFolder(folder);
  if (watchedFolders.get(folder) === mountPoint) return;
  watchedFolders.set(folder, mountPoint);
  watchedFoldersChanged.notify();
}

/** Stops watching a folder that the agent no longer uses. */
export function unwatchFolder(folder: string): void {
  if (watchedFolders.delete(folder)) watchedFoldersChanged.notify();
}
