import { readlinkSync, type Stats } from "node:fs";
import { errorCode } from "../../base/mod.ts";
import { decodeName, folderEntries, joinPath } from "../../host/sys/file_events/mod.ts";
import { isLinkIntoPackage } from "../../package/mod.ts";
import { type FileTable, isWithin, type TableEntry } from "../changes/mod.ts";
import { takeNext } from "../paged/mod.ts";
import { databaseOf, type FolderWatch, isGone } from "../watch/mod.ts";
import { stampOf } from "./file_stamp.ts";
import type { FolderContext } from "./folder_context.ts";
import { MountedDisks } from "./mounted_disks.ts";
import type { Steps } from "./steps.ts";
import type { TrackedFile } from "./tracked_file.ts";
import type { VanishedLinks } from "./vanished_links.ts";

/** The parts of a `TrackedFolder` that `SilentChanges` uses. */
interface ComparedFolder extends FolderContext {
  readonly watch: FolderWatch;
  readonly vanishedLinks: VanishedLinks;
  catchUp(): Steps;
  onSilentNameChange(path: string, isFolder: boolean): void;
}

/** The number of paths that one batch compares. It bounds the cost of a large folder in which nothing happens. */
export const COMPARED_PATHS_MAX = 1000;

/**
 * Finds the changes that have no file event: those of other machines on a network disk, writes through a hard link
 * outside of the folder, and mounts. Each batch compares some paths with the disk, in turns, so a small folder is
 * compared whole.
 */
export class SilentChanges {
  readonly disks: MountedDisks;
  /** The paths that the running turn has yet to compare. A folder comes before its contents. */
  #remaining: Iterator<string, void> = [].values();

  constructor(private readonly tracked: ComparedFolder, disksFile: string | undefined) {
    this.disks = new MountedDisks(tracked.folder, disksFile);
  }

  /** Announces the changes among the next paths. `table` describes the copy for which the batch is. */
  *find(table: FileTable): Steps {
    const { tracked, disks } = this;
    // The disks come first, so that the files of one that is away are not taken for deleted.
    for (const path of disks.paths) yield* skippingUnreadable(this.#compareDisk(path));
    for (const path of this.#nextPaths()) {
      const { unwatched } = tracked.watch;
      if (unwatched.size > 0 && isWithin(new Set(unwatched.keys()), path)) continue;
      yield* skippingUnreadable(path === "" ? this.#findNewNames(path) : this.#compare(path, table.entries.get(path)));
      yield;
    }
    yield* tracked.catchUp();
  }

  /** Takes the next paths of the running turn, or else the first ones of a new turn. */
  #nextPaths(): string[] {
    const paths = takeNext(this.#remaining, COMPARED_PATHS_MAX);
    if (paths.length > 0) return paths;
    this.#remaining = this.tracked.files.views.keys();
    return ["", ...takeNext(this.#remaining, COMPARED_PATHS_MAX - 1)];
  }

  *#compareDisk(path: string): Steps {
    if (!this.disks.hasChanged(path)) return;
    this.tracked.watch.listAgain(path);
    yield* this.tracked.catchUp();
  }

  *#compare(path: string, entry: TableEntry | undefined): Steps {
    const { tracked } = this;
    const file = tracked.files.get(path);
    if (file === undefined || entry === undefined) return;
    const found = tracked.folder.stat(path);
    if (found === undefined || !this.#fits(entry, found) || this.#isOtherFile(file, found)) {
      // The change may have an event after all.
      tracked.drain();
      if (!file.isReplaced) tracked.onSilentNameChange(path, found?.isDirectory() === true);
    } else if (found.isFile()) tracked.vanishedLinks.compare(file);
    else if (found.isDirectory()) {
      yield* this.disks.hasChanged(path) ? this.#compareDisk(path) : this.#findNewNames(path);
    }
  }

  #fits(entry: TableEntry, found: Stats): boolean {
    if (entry.kind !== "link") return entry.kind === "file" ? found.isFile() : found.isDirectory();
    const targetOf = (location: string | Buffer): string => decodeName(readlinkSync(location, "buffer"));
    return found.isSymbolicLink() && this.tracked.folder.at(entry.path, targetOf) === entry.target;
  }

  #isOtherFile({ path, inode, stamp }: TrackedFile, found: Stats): boolean {
    if (inode === undefined || inode === found.ino) return false;
    // Some network disks renumber their files, which must not have them read at each turn.
    const exact = this.tracked.folder.exactStat(path);
    return exact === undefined || !Bun.deepEquals(stampOf(exact), stamp);
  }

  *#findNewNames(parent: string): Steps {
    const { tracked } = this;
    using opened = tracked.folder.openFolder(parent);
    for (const { name } of folderEntries(opened.fd)) {
      yield;
      const path = joinPath(parent, name);
      const found = tracked.files.has(path) ? undefined : tracked.folder.stat(path);
      if (found === undefined || !this.#isCopied(path, found)) continue;
      tracked.drain();
      if (!tracked.files.has(path)) tracked.onSilentNameChange(path, found.isDirectory());
    }
  }

  #isCopied(path: string, found: Stats): boolean {
    const { folder, files, watch } = this.tracked;
    if (watch.filter.ignores(path, found.isDirectory())) return false;
    if (found.isSymbolicLink()) return folder.at(path, isLinkIntoPackage) === false;
    return found.isDirectory() || (found.isFile() && !files.get(databaseOf(path) ?? "")?.isDatabase);
  }
}

/** The next turn compares such a path again, and a reader reports it if it has to be copied. */
function* skippingUnreadable(steps: Steps): Steps {
  try {
    yield* steps;
  } catch (error) {
    if (!isGone(error) && !["EACCES", "EINVAL", "ESTALE"].includes(errorCode(error) ?? "")) throw error;
  }
}
