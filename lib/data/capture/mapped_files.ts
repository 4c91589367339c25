import { basename } from "node:path";
import { SECOND, tolerating } from "../../base/mod.ts";
import { IN, isOpenForWriting } from "../../host/sys/file_events/mod.ts";
import { FileReplaced } from "./file_access.ts";
import type { TrackedFile } from "./tracked_file.ts";
import type { TrackedFolder } from "./tracked_folder.ts";

/** The reason shown to the user for a file of `MappedFiles`. */
export const MAPPED = "the program has mapped it into memory for writing";
/** The interval at which the caller should call `MappedFiles.review`. */
export const MAPPINGS_REVIEW_MS: number = 2 * SECOND;

/**
 * Tracks the files that the program can change through a shared mapping, which causes no event. Such a file is
 * unprotected until it is both unmapped and closed.
 */
export class MappedFiles {
  readonly files = new Set<TrackedFile>();
  /** The state of each file that was open for reading and writing at the last review. */
  readonly #reviewed = new WeakMap<TrackedFile, { readonly modifiedMs: number; readonly writes: number }>();
  #pageFaults = -1;

  constructor(private readonly tracked: TrackedFolder) {}

  /** Adds the files that are mapped now, as far as their inodes are known. */
  addNew(): void {
    for (const file of [...this.#find(), ...this.tracked.writeLogs.takeMapped()]) {
      if (this.files.has(file)) continue;
      this.files.add(file);
      this.tracked.announce(file.path);
    }
  }

  /** Removes the files that the program can no longer change, and has them read again. */
  removeClosed(): void {
    if (this.files.size === 0) return;
    const mapped = new Set(this.#find());
    for (const file of this.files) {
      // A database stays open, and the question would disturb it.
      const mayBeOpen = !file.isReplaced && !file.isDatabase && !this.tracked.hasProgramEnded;
      const isOpen = mayBeOpen ? tolerating(FileReplaced, () => isOpenForWriting(file.fd())) : undefined;
      if (isOpen ?? mapped.has(file)) continue;
      this.files.delete(file);
      // Another mapping of the same size may have taken its place.
      this.tracked.processes.expire();
      this.#onUnseenWrite(file);
    }
  }

  /** Also finds the open files that were changed through a mapping that has not lasted, by their modification times. */
  review(): void {
    const { tracked } = this;
    this.removeClosed();
    const pageFaults = tracked.processes.pageFaults();
    if (pageFaults === this.#pageFaults) return;
    this.#pageFaults = pageFaults;
    this.addNew();
    // The write logs name each mapping.
    if (tracked.writeLogs.isOn) return;
    const isPlain = (inode: number): boolean => tracked.linksOf(inode).some(({ isDatabase }) => !isDatabase);
    for (const { file: { ino, mtimeMs }, canMap } of tracked.processes.descriptors(isPlain)) {
      tracked.drain();
      for (const file of canMap ? tracked.linksOf(ino) : []) {
        const before = this.#reviewed.get(file);
        const isExplained = before !== undefined && (before.modifiedMs === mtimeMs || before.writes !== file.writes);
        if (!isExplained && !this.files.has(file)) this.#onUnseenWrite(file);
        this.#reviewed.set(file, { modifiedMs: mtimeMs, writes: file.writes });
      }
    }
  }

  #find(): TrackedFile[] {
    const { tracked } = this;
    if (tracked.hasProgramEnded) return [];
    return tracked.processes.mappings().flatMap(({ device, inode, path }) => {
      const links = tracked.linksOf(inode);
      const isSame = (file: TrackedFile): boolean =>
        basename(file.path) === basename(path) || tracked.folder.stat(file.path)?.dev === device;
      return links.some(isSame) ? links : [];
    });
  }

  #onUnseenWrite(file: TrackedFile): void {
    file.writer.unseenWrites++;
    file.onEvent(IN.MODIFY);
    this.tracked.announce(file.path);
  }
}
