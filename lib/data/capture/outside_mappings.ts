import { MIB, orElse } from "../../base/mod.ts";
import { isOpenForWriting } from "../../host/sys/file_events/mod.ts";
import { PLAIN_BLOCK_BYTES } from "../changes/mod.ts";
import type { FolderContext } from "./folder_context.ts";
import type { Steps } from "./steps.ts";
import type { TrackedFile } from "./tracked_file.ts";

/** The number of files that are checked for a writer, the largest first. Each lengthens the pause of a move. */
const CHECKED_FILES_MAX = 2000;
/** The total size of the files that are read again although only the program may have written them. */
export const REREAD_BYTES_MAX: number = 64 * MIB;

/**
 * Returns the paths of the plain files that a process outside the service may have changed through a mapping. The program must have
 * ended, so that any remaining writer is such a process. File times are not enough: only a page's first write sets them.
 */
export function* findOutsideMappings(tracked: FolderContext): Steps<Set<string>> {
  const checked = yield* largestPlainFiles(tracked);
  const found = new Set<string>();
  for (const path of checked) {
    if (orElse(() => tracked.folder.withFile(path, isOpenForWriting), false)) found.add(path);
    yield;
  }
  // A writer that has left meanwhile has only its event.
  tracked.drain();
  const others = checked.flatMap((path) => found.has(path) ? [] : tracked.files.getIfInHeap(path) ?? []);
  return found.union(yield* latestClosed(others));
}

function* largestPlainFiles({ files }: FolderContext): Steps<string[]> {
  const largest: { path: string; blocks: number }[] = [];
  const trim = (): void => void largest.sort((a, b) => b.blocks - a.blocks).splice(CHECKED_FILES_MAX);
  for (const { path, blocks, inode, isDatabase } of files.views.values()) {
    // A file whose inode is unknown is read anyway.
    if (inode !== undefined && !isDatabase && largest.push({ path, blocks }) === 2 * CHECKED_FILES_MAX) trim();
    yield;
  }
  trim();
  return largest.map(({ path }) => path);
}

/**
 * Selects the intercepted files whose mappings may have ended, the latest changed first. A logged write hides the time of
 * a mapped one, and a close names no process. So most files of a database server qualify, and only some can be read.
 */
function* latestClosed(files: readonly TrackedFile[]): Steps<Set<string>> {
  const closed: { file: TrackedFile; bytes: number; modifiedMs: number }[] = [];
  for (const file of files.filter(({ markedImage }) => markedImage?.isClosedSinceWholeRead)) {
    const found = orElse(() => file.context.folder.stat(file.path), undefined);
    if (found) closed.push({ file, bytes: Math.max(found.size, PLAIN_BLOCK_BYTES), modifiedMs: found.mtimeMs });
    yield;
  }
  const selected = new Set<string>();
  let leftBytes = REREAD_BYTES_MAX;
  for (const { file, bytes } of closed.sort((a, b) => b.modifiedMs - a.modifiedMs)) {
    if (bytes > leftBytes) continue;
    leftBytes -= bytes;
    selected.add(file.path);
  }
  return selected;
}
