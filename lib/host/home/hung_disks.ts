/**
 * The data folders whose disks do not answer, as far as this process knows. Most file calls are synchronous, so one call
 * on such a folder would freeze the whole process.
 */
import { CellError } from "../../base/mod.ts";

/** The real path of each disk's mount point, by service. */
const mountPoints = new Map<string, string>();

/** Notes the mount point on which a service's folder hangs, or with undefined that the folder answers. */
export function setHungDisk(service: string, mountPoint: string | undefined): void {
  if (mountPoint === undefined) mountPoints.delete(service);
  else mountPoints.set(service, mountPoint);
}

/** The mount points of the data folders that must not be touched, by service. */
export function hungDisks(): ReadonlyMap<string, string> {
  return mountPoints;
}

/** Whether a real path is one of `hungDisks`. */
export function isHungMountPoint(path: string): boolean {
  return mountPoints.values().some((mountPoint) => mountPoint === path);
}

/** Throws FAILED_PRECONDITION if a service's data folder must not be touched. */
export function assertDiskAnswers(service: string): void {
  const mountPoint = mountPoints.get(service);
  if (mountPoint === undefined) return;
  throw new CellError("FAILED_PRECONDITION", `its files are on ${mountPoint}, which does not answer`);
}
