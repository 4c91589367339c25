import type { FilePath } from "../non_utf8_paths.ts";

/** A file or folder that goes into a backup. */
export interface BackupEntry {
  /** Its place in the home: "data/hello/notes.txt". */
  readonly path: FilePath;
  /** Where it is read from. */
  readonly source: FilePath;
  /** Whether a service may remove or close it before it is read: then the backup does without. @default false */
  readonly mayGo?: boolean;
  /** A folder without links in its path. A source that a link leads out of it is left out. @default anywhere */
  readonly within?: string;
}

/** A part of the home that is saved, and restored, as a whole. */
export interface BackupStore {
  /** Its files and folders directly in the home. A restore replaces all of them. */
  readonly names: readonly string[];
  /**
   * Its files and folders as they are to be saved. Each entry is read before the next one is asked for. `scratch` is a
   * folder for copies of what others may change meanwhile; `warn` is told what is not saved as it is.
   */
  entries(scratch: string, warn: (problem: string) => void): Iterable<BackupEntry>;
  /** Throws unless what belongs to it in `folder`, laid out like a home, is whole. */
  check(folder: string): void;
}
