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
import { dirname, join, relative, resolve } from "node:path";
import { CellError, orElse, shellText, succeeds } from "../../base/mod.ts";
import { FolderScanCache, replaceFile } from "../sys/mod.ts";
import { home } from "./home_paths.ts";
import { assertAnswers, type HungDisk, hungDiskAt, hungDisks } from "./hung_disks.ts";
import { mountPointOf } from "./mount_point.ts";
import { watchFolder } from "./watched_folders.ts";

/**
 * Records on which disk a service's folder lies, before an instance starts. Throws UNAVAILABLE if the disk of the last start is not
 * mounted, unless a user has moved the files to the folder since. Also throws like `assertDiskAnswers`.
 */
export function checkDataDisk(service: string): void {
  assertDiskAnswers(service);
  watchFolder(join(home(), "data", service));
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

/** Returns the disk on which a service's data folder, or the state of its copy, hangs. */
export function hungDiskOf(service: string): HungDisk | undefined {
  if (hungDisks().size === 0) return undefined;
  // A service without a copy does not need `copies/`.
  return hungDiskAt(join(home(), "data", service)) ?? hungDisks().get(join(home(), "copies", service));
}

/** Throws FAILED_PRECONDITION if a service's files are on a disk that hangs. */
export function assertDiskAnswers(service: string): void {
  assertAnswers(hungDiskOf(service));
}

const listings = new FolderScanCache<readonly string[]>();

/** Lists `data/`. Empty if that is missing, or hangs. */
export function dataFolderNames(): string[] {
  const data = join(home(), "data");
  if (hungDiskAt(data) !== undefined) return [];
  return [...orElse(() => listings.get(data, "", () => readdirSync(data)), [])];
}

function recordedMountPoint(service: string): string | undefined {
  return orElse(() => resolve(realpathSync(home()), readFileSync(join(home(), "mounts", service), "utf8")), undefined);
}

function isUnmounted(service: string, folder: string): boolean {
  const recorded = recordedMountPoint(service);
  return recorded !== undefined && mountPointOf(recorded) !== recorded && !hasNewerFiles(service, folder);
}

/**
 * Whether files were added to the folder after its disk was recorded. Older files are originals that were copied to the
 * disk and then hidden by the mount.
 */
function hasNewerFiles(service: string, folder: string): boolean {
  const recordedAtMs = () => statSync(join(home(), "mounts", service)).mtimeMs;
  return orElse(() => readdirSync(folder).length > 0 && statSync(folder).ctimeMs >= recordedAtMs(), false);
}
