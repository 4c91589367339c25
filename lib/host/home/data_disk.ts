/**
 * A service's folder may lie on another disk than the home, by a mount or by a link. After a boot that disk can be late or absent.
 * The service would then write to the empty mount point, and the mount would hide these writes. So `mounts/SERVICE` of the home
 * names the mount point, and the service waits for it.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, realpathSync, rmSync, statSync } from "node:fs";
import { dirname, join, relative, resolve } from "node:path";
import { CellError, orElse } from "../../base/mod.ts";
import { replaceFile } from "../sys/mod.ts";
import { home } from "./home_paths.ts";

/**
 * Records on which disk a service's folder lies, before an instance starts. Throws UNAVAILABLE if the disk of the last start is not
 * mounted and the folder is empty. A folder with files was moved on purpose.
 */
export function checkDataDisk(service: string): void {
  const realHome = realpathSync(home());
  const folder = join(realHome, "data", service);
  const record = join(realHome, "mounts", service);
  const recorded = orElse(() => resolve(realHome, readFileSync(record, "utf8")), undefined);
  if (recorded !== undefined && mountPointOf(recorded) !== recorded && isEmpty(folder)) {
    throw new CellError(
      "UNAVAILABLE",
      `its files are on ${recorded}, which is not mounted. Mount it, or to start without them: rm ${record}`,
    );
  }
  const mountPoint = mountPointOf(folder);
  if (mountPoint === mountPointOf(realHome)) return rmSync(record, { force: true });
  if (mountPoint === recorded) return;
  mkdirSync(dirname(record), { recursive: true, mode: 0o700 });
  // A mount point in the home moves with the home.
  replaceFile(record, mountPoint.startsWith(`${realHome}/`) ? relative(realHome, mountPoint) : mountPoint);
}

/** The top folder of the file system that has `path`, or the nearest existing folder above it. */
function mountPointOf(path: string): string {
  if (!existsSync(path)) return mountPointOf(dirname(path));
  let top = realpathSync(path);
  const { dev } = statSync(top);
  while (top !== dirname(top) && statSync(dirname(top)).dev === dev) top = dirname(top);
  return top;
}

function isEmpty(folder: string): boolean {
  return orElse(() => readdirSync(folder).length === 0, true);
}
