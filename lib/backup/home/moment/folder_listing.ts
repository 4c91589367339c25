import { tolerating } from "../../../base/mod.ts";
import { namesIn, SECTOR_BYTES, statusOf } from "../../../data/changes/mod.ts";
import { databaseOf, PathFilter } from "../../../data/watch/mod.ts";
import { HERE_SUFFIX } from "../../../host/home/mod.ts";
import { joinPath } from "../../../host/sys/file_events/mod.ts";
import { GONE } from "../non_utf8_paths.ts";

/** The backup itself fails on a file that it cannot read. */
const UNREADABLE = [...GONE, "EACCES", "ENAMETOOLONG"];

/** A regular file in a listing. */
export interface ListedFile {
  /** The inode with its time of birth, because a new file may get the number of a deleted one. */
  readonly identity: string;
  /** Changes with each write, and when the file is renamed or replaced. A hash, since there may be millions. */
  readonly stamp: number;
  /** The disk space that it takes. */
  readonly bytes: number;
}

/** The contents of a service's folder. The paths are relative to it, and have to pass through `systemPath`. */
export interface FolderListing {
  /** The files, apart from the excluded ones. */
  readonly files: ReadonlyMap<string, ListedFile>;
  /** The topmost files and folders that `exclude` matches, or that are caches. */
  readonly excluded: readonly string[];
}

/** Lists a service's folder, which may change meanwhile. It follows no link. */
export function listFolder(folder: string, exclude: readonly string[]): FolderListing {
  const filter = new PathFilter(exclude);
  const files = new Map<string, ListedFile>();
  const excluded: string[] = [];
  for (const parents = [""]; parents.length > 0;) {
    const parent = parents.pop()!;
    for (const name of tolerating(UNREADABLE, () => namesIn(joinPath(folder, parent))) ?? []) {
      const path = joinPath(parent, name);
      const found = tolerating(UNREADABLE, () => statusOf(joinPath(folder, path)));
      // Readers of a SQLite database write its index too.
      if (found === undefined || name.endsWith(HERE_SUFFIX) || name.endsWith("-shm") || path === "lost+found") continue;
      // The logs of an excluded database go with it.
      const isExcludedLog = found.isFile() && filter.ignores(databaseOf(path) ?? path, false);
      if (isExcludedLog || filter.ignores(path, found.isDirectory())) excluded.push(path);
      else if (found.isDirectory()) {
        filter.readTag(path, joinPath(folder, path));
        parents.push(path);
      } else if (found.isFile()) {
        const stamp = Number(Bun.hash(`${found.ino} ${found.size} ${found.mtimeNs} ${found.ctimeNs}`));
        const identity = `${found.ino} ${found.birthtimeNs}`;
        files.set(path, { identity, stamp, bytes: Number(found.blocks) * SECTOR_BYTES });
      }
    }
  }
  return { files, excluded };
}

/** Returns the files that were written, created or removed between two listings. */
export function changedFiles({ files: before }: FolderListing, { files: after }: FolderListing): string[] {
  const paths = new Set([...before.keys(), ...after.keys()]);
  return [...paths].filter((path) => before.get(path)?.stamp !== after.get(path)?.stamp);
}
