/**
 * A service's data folder may be on another disk than the home, through a mount or a symlink. After a boot, that disk
 * can be late or absent. The service would then write to the empty mount point, and the mount would later hide these
 * writes. So `mounts/SERVICE` in the home records the mount point, and the service waits for it.
 */
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  rmSync,
  statSync,
} from "node:fs";
import { basename, dirname, join, relative, resolve } from "node:path";
import { CellError, orElse, shellText, succeeds } from "../../base/mod.ts";
import { replaceFile } from "../sys/mod.ts";
import { home } from "./home_paths.ts";
import { assertDiskAnswers } from "./hung_disks.ts";

/**
 * Records on which disk a service's folder lies, before an instance starts. Throws UNAVAILABLE if the disk of the last start is not
 * mounted, unless a user has moved the files to the folder since. Also throws like `assertDiskAnswers`.
 */
export function checkDataDisk(service: string): void {
  assertDiskAnswers(service);
  const realHome = realpathSync(home());
  const folder = join(realHome, "data", service);
  const record = join(realHome, "mounts", service);
  const recorded = recordedMountPoint(service);
  if (isUnmounted(service, folder)) {
    throw new CellError(
      "UNAVAILABLE",
      `its files are on ${recorded}, which is not mounted. Mount it, or to start without them: rm ${shellText(record)}`,
    );
  }
  const mountPoint = mountPointOf(folder);
  if (mountPoint === mountPointOf(realHome)) return rmSync(record, { force: true });
  if (mountPoint === recorded) return;
  mkdirSync(dirname(record), { recursive: true, mode: 0o700 });
  // Store a mount point inside the home as a relative path, so that the home can be moved.
  replaceFile(record, mountPoint.startsWith(`${realHome}/`) ? relative(realHome, mountPoint) : mountPoint);
}

/** Whether a service's data disk is unavailable: it is not mounted, or the data folder is a dangling symlink. */
export function isDataDiskMissing(service: string): boolean {
  const folder = join(home(), "data", service);
  if (!existsSync(folder) && succeeds(() => readlinkSync(folder))) return true;
  return isUnmounted(service, folder);
}

/**
 * Returns the recorded mount points of the data folders that are links to another disk, or mount points themselves, by
 * service. It touches none of those disks.
 */
export function ownDataDisks(): Map<string, string> {
  const entries = orElse(() => readdirSync(join(home(), "data"), { withFileTypes: true }), []);
  return new Map(entries.flatMap((entry): [string, string][] => {
    const mountPoint = recordedMountPoint(entry.name);
    // The agent cannot do without a disk through which it reaches its home.
    if (mountPoint === undefined || realpathSync(home()).startsWith(join(mountPoint, "/"))) return [];
    return entry.isSymbolicLink() || basename(mountPoint) === entry.name ? [[entry.name, mountPoint]] : [];
  }));
}

function recordedMountPoint(service: string): string | undefined {
  return orElse(() => resolve(realpathSync(home()), readFileSync(join(home(), "mounts", service), "utf8")), undefined);
}

function isUnmounted(service: string, folder: string): boolean {
  const recorded = recordedMountPoint(service);
  return recorded !== undefined && mountPointOf(recorded) !== recorded && !hasNewerFiles(service, folder);
}

/** The top folder of the file system that has `path`, or the nearest existing folder above it. */
function mountPointOf(path: string): string {
  if (!existsSync(path)) return mountPointOf(dirname(path));
  let top = realpathSync(path);
  const { dev } = statSync(top);
  while (top !== dirname(top) && statSync(dirname(top)).dev === dev) top = dirname(top);
  return top;
}

/**
 * Whether files were added to the folder after its disk was recorded. Older files are originals that were copied to the
 * disk and then hidden by the mount.
 */
function hasNewerFiles(service: string, folder: string): boolean {
  const recordedAtMs = () => statSync(join(home(), "mounts", service)).mtimeMs;
  return orElse(() => readdirSync(folder).length > 0 && statSync(folder).ctimeMs >= recordedAtMs(), false);
}
