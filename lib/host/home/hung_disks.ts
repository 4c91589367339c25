/**
 * The folders whose disks do not answer, as far as this process knows. Most file calls are synchronous, so one call on
 * such a folder would freeze the whole process.
 */
import { CellError } from "../../base/mod.ts";

/** A disk that does not answer. */
export interface HungDisk {
  /** The real path of its mount point. */
  readonly mountPoint: string;
  /** Resolves when the disk has answered, or has been silent for too long. Until then it may only have stalled. */
  doubt: Promise<unknown> | undefined;
  /** Resolves when its folders may be touched again. */
  readonly answered: Promise<unknown>;
}

const disks = new Map<string, HungDisk>();

/** Notes the disk on which a folder hangs, or with undefined that the folder answers. */
export function setHungDisk(folder: string, disk: HungDisk | undefined): void {
  if (disk === undefined) disks.delete(folder);
  else disks.set(folder, disk);
}

/** The disks of the folders that must not be touched, by folder. */
export function hungDisks(): ReadonlyMap<string, HungDisk> {
  return disks;
}

/** Returns the disk that keeps a path from being touched; undefined if the path is in none of `hungDisks`. */
export function hungDiskAt(path: string): HungDisk | undefined {
  return disks.entries().find(([folder]) => path === folder || path.startsWith(`${folder}/`))?.[1];
}

/** Whether a real path is the mount point of one of `hungDisks`. */
export function isHungMountPoint(path: string): boolean {
  return disks.values().some(({ mountPoint }) => mountPoint === path);
}

/** Throws FAILED_PRECONDITION if there is such a disk. */
export function assertAnswers(disk: HungDisk | undefined): void {
  if (disk === undefined) return;
  throw new CellError("FAILED_PRECONDITION", `its files are on ${disk.mountPoint}, which does not answer`);
}
