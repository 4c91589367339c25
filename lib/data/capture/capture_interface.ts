import type { Change, FileTable } from "../changes/mod.ts";

/** Follows a folder for one copy. */
export interface ChangeReader extends Disposable {
  /** The copy's contents after the changes that have been read. */
  readonly table: FileTable;
  /**
   * One batch, in groups of less than 512 KiB; no group if nothing has changed. After it the copy has every commit, closed file,
   * rename and deletion from before this call. A reader whose batch has thrown, or was not read to its end, cannot be used again.
   */
  read(): AsyncIterable<readonly Change[]>;
}

/** A file whose changes cannot be copied while the program runs. */
export interface UnprotectedFile {
  readonly path: string;
  readonly reason: string;
}

/** The settings of a capture. */
export interface CaptureOptions {
  /** The patterns of `[cell.data] exclude`, as they are now. A reader leaves these paths of its copy as they are. */
  exclude(): readonly string[];
  /** The folder's contents at the start, if the caller is sure of them. Readers then need not read the files that stay the same. */
  readonly known?: FileTable | undefined;
  /** Called within about a second of a change. */
  onChange(): void;
  /** Logs the capture's changes to databases. */
  readonly log?: (line: string) => void;
}

/** The changes that a program makes to its folder. */
export interface Capture extends Disposable {
  /** Those that `exclude` does not name. A reader leaves them as its copy has them. */
  readonly unprotected: readonly UnprotectedFile[];
  /** A reader for a copy with these contents. It takes the table over. */
  reader(table: FileTable): ChangeReader;
  /** Makes the changes before this call durable on this machine's disk. The first call covers the whole folder. */
  syncToDisk(): Promise<void>;
  /** The program has ended for good. Later reads include the files that it had open. */
  onProgramEnd(): Promise<void>;
}
