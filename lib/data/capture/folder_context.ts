import type { FileTable } from "../changes/mod.ts";
import type { MappableFiles } from "../watch/mod.ts";
import type { FileContext } from "./file_access.ts";
import type { TrackedFile } from "./tracked_file.ts";
import type { TrackedFiles } from "./tracked_files.ts";
import type { WriteLogs } from "./write_logs.ts";

/** Receives the paths that may have changed. */
export interface PathListener {
  onChange(path: string): void;
  /** Called when a path was added to its folder or removed from it. */
  onNameChange?(path: string): void;
  onRename?(from: string, to: string, isFolder: boolean): void;
  /** Returns this listener's table, if that has all announced changes of a path. */
  currentTable?(path: string): FileTable | undefined;
}

/** The state of a `TrackedFolder` that its parts share: `MappedFiles`, `VanishedLinks` and `QuietFiles`. */
export interface FolderContext extends FileContext {
  readonly files: TrackedFiles;
  readonly listeners: ReadonlySet<PathListener>;
  readonly mappable: MappableFiles;
  readonly writeLogs: WriteLogs<TrackedFile>;
  incompleteBatches: number;
  problemOf(file: TrackedFile): string | undefined;
  linksOf(inode: number): readonly TrackedFile[];
  noteInode(file: TrackedFile, inode: number): void;
}
