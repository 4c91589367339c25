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
 * Returns the plain files that a process outside the service may have changed through a mapping. The program must have
 * ended, so that any remaining writer is such a process. File times are not enough: only a page's first write sets them.
 */
export function* findOutsideMappings(tracked: FolderContext): Steps<Set<TrackedFile>> {
  // A file whose inode is unknown is read anyway.
  const files = [...tracked.files.values()].filter((file) => file.inode !== undefined && !file.isDatabase);
  const checked = files.sort((a, b) => b.blocks - a.blocks).slice(0, CHECKED_FILES_MAX);
  const found = new Set<TrackedFile>();
  for (const file of checked) {
    if (orElse(() => tracked.folder.withFile(file.path, isOpenForWriting), false)) found.add(file);
    yield;
  }
  // A writer that has left meanwhile has only its event.
  tracked.drain();
  return found.union(yield* latestClosed(checked.filter((file) => !found.has(file))));
}

/**
 * Selects the intercepted files whose mappings may have ended, the latest changed first. A logged write hides the time of
 * a mapped one, and a close names no process. So most files of a database server qualify, and only some can be read.
 */
function* latestClosed(files: readonly TrackedFile[]): Steps<Set<TrackedFile>> {
  const closed: { file: TrackedFile; bytes: number; modifiedMs: number }[] = [];
  for (const file of files.filter(({ markedImage }) => markedImage?.isClosedSinceWholeRead)) {
    const found = orElse(() => file.context.folder.stat(file.path), undefined);
    if (found) closed.push({ file, bytes: Math.max(found.size, PLAIN_BLOCK_BYTES), modifiedMs: found.mtimeMs });
    yield;
  }
  const selected = new Set<TrackedFile>();
  let leftBytes = REREAD_BYTES_MAX;
  for (const { file, bytes } of closed.sort((a, b) => b.modifiedMs - a.modifiedMs)) {
    if (bytes > leftBytes) continue;
    leftBytes -= bytes;
    selected.add(file);
  }
  return selected;
}
