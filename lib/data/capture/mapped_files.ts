import { basename } from "node:path";
import { MINUTE, orElse, SECOND, tolerating } from "../../base/mod.ts";
import { IN, isOpenForWriting, type Mapping } from "../../host/sys/file_events/mod.ts";
import { statusOf } from "../changes/mod.ts";
import { FileReplaced } from "./file_access.ts";
import type { FolderContext } from "./folder_context.ts";
import { findOutsideMappings } from "./outside_mappings.ts";
import type { Steps } from "./steps.ts";
import type { TrackedFile } from "./tracked_file.ts";

/** The reason shown to the user for a file of `MappedFiles`. */
export const MAPPED = "the program has mapped it into memory for writing";
/** The interval at which the caller should call `MappedFiles.review`. */
export const MAPPINGS_REVIEW_MS: number = 2 * SECOND;
/** The interval at which /proc is read although the write logs name each mapping. */
const LOGGED_REVIEW_MS = MINUTE;

/**
 * Tracks the files that the program can change through a shared mapping, which causes no event. Such a file is
 * unprotected until it is unmapped. An intercepted program has to close it too, because a logged `mmap` may be yet to run.
 */
export class MappedFiles {
  readonly files = new Set<TrackedFile>();
  #pageFaults = -1;
  /** The mappings that /proc showed last, and `WriteLogs.losses` at that time. */
  #found = { mappings: [] as readonly Mapping[], atMs: 0, losses: -1 };

  constructor(private readonly tracked: FolderContext) {}

  /** Adds the files that are mapped now, as far as their inodes are known. */
  addNew(): void {
    const { writeLogs, hasProgramEnded } = this.tracked;
    if (hasProgramEnded) return;
    // Unless records were lost, the write logs name each mapping, so a commit need not look at all processes.
    const isKnown = writeLogs.losses === this.#found.losses && performance.now() - this.#found.atMs < LOGGED_REVIEW_MS;
    if (!writeLogs.isOn || !isKnown) this.#readMappings();
    this.#confirmNewMappings();
    for (const file of [...this.#find(), ...writeLogs.mappedFiles()]) {
      if (this.files.has(file)) continue;
      this.files.add(file);
      this.tracked.announce(file.path);
    }
  }

  /** Removes the files that the program can no longer change, and has them read again. */
  removeClosed(): void {
    if (this.files.size === 0) return;
    this.#readMappings();
    const mapped = new Set(this.#find());
    for (const file of this.files) {
      // A database stays open, and the question would disturb it.
      const mayBeOpen = !file.isReplaced && !file.isDatabase && !this.tracked.hasProgramEnded;
      const isOpen = mayBeOpen ? tolerating(FileReplaced, () => isOpenForWriting(file.fd())) : undefined;
      const mayBeMapped = mapped.has(file) || (isOpen === true && this.tracked.writeLogs.isOn);
      if (isOpen !== false && mayBeMapped) continue;
      this.files.delete(file);
      if (!file.isReplaced) this.tracked.writeLogs.forgetMapped(file.inode!);
      // Another mapping of the same size may have taken its place.
      this.tracked.processes.expire();
      this.#onUnseenWrite(file);
    }
  }

  /** Has all mapped files read again, also those that only the write logs have named so far, and those of other processes. */
  *onProgramEnd(): Steps {
    for (const file of this.tracked.writeLogs.mappedFiles()) this.files.add(file);
    this.removeClosed();
    for (const path of yield* findOutsideMappings(this.tracked)) {
      const file = this.tracked.files.get(path);
      if (file !== undefined) this.#onUnseenWrite(file);
    }
  }

  /** Has all mapped files read again. Their contents are of one moment if the program stands still meanwhile. */
  markAll(): void {
    for (const file of this.files) this.#onUnseenWrite(file);
  }

  /** Keeps `files` current between batches. */
  review(): void {
    const { tracked } = this;
    this.removeClosed();
    if (tracked.writeLogs.isOn) {
      this.addNew();
      // The next look is a minute away, and the cache holds a descriptor for each process.
      if (this.files.size === 0) tracked.processes.expire();
      return;
    }
    const pageFaults = tracked.processes.pageFaults();
    if (pageFaults === this.#pageFaults) return;
    this.#pageFaults = pageFaults;
    this.addNew();
    this.findPastWrites();
  }

  /** Announces the open files that were changed through a mapping that has ended. Deliver the events afterwards. */
  findPastWrites(): void {
    const { tracked, tracked: { mappable } } = this;
    // The write logs name each mapping.
    if (tracked.writeLogs.isOn || tracked.hasProgramEnded) return;
    for (const path of mappable.candidates()) {
      const file = tracked.files.get(path);
      // A file without a stamp is read anyway.
      if (file?.stamp === undefined || file.isDatabase || this.files.has(file)) continue;
      const { stamp } = file;
      const found = orElse(() => statusOf(`${tracked.folder.path}/${path}`), undefined);
      tracked.drain();
      if (found === undefined || file.stamp !== stamp || file.isReplaced) continue;
      const isWritten = found.mtimeNs === stamp.mtimeNs
        ? mappable.mayHaveChanged(path, Number(found.mtimeMs), file.stampedAtMs)
        : mappable.isMappable(path);
      if (!isWritten) continue;
      // If the mapping lasts, the batch need not wait for the file's close.
      this.addNew();
      for (const link of tracked.linksOf(Number(found.ino))) this.#onUnseenWrite(link);
    }
  }

  /** A cached mapping may have ended, and a new file may have its inode. Such a file is only read again. */
  #confirmNewMappings(): void {
    const unconfirmed = new Set(this.#find()).difference(this.files);
    if (unconfirmed.size === 0) return;
    this.tracked.processes.expire();
    this.#readMappings();
    for (const file of unconfirmed.difference(new Set(this.#find()))) this.#onUnseenWrite(file);
  }

  #readMappings(): void {
    const { processes, writeLogs, hasProgramEnded } = this.tracked;
    if (!hasProgramEnded) {
      this.#found = { mappings: processes.mappings(), atMs: performance.now(), losses: writeLogs.losses };
    }
  }

  #find(): TrackedFile[] {
    const { tracked } = this;
    if (tracked.hasProgramEnded) return [];
    return this.#found.mappings.flatMap(({ device, inode, path }) => {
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
