import type { DataSource } from "../moment/mod.ts";
import type { FilePath } from "../non_utf8_paths.ts";

/** A file or folder that goes into a backup. */
export interface BackupEntry {
  /** The path relative to the home, such as "data/hello/notes.txt". */
  readonly path: FilePath;
  /** The path to read the content from. */
  readonly source: FilePath;
  /** Whether the backup skips the entry if it has become missing. @default false */
  readonly mayGo?: boolean;
  /**
   * The real path of a folder that must contain the source. A source that resolves outside it is skipped.
   * @default anywhere
   */
  readonly within?: string;
  /** A text that stands for the content in `ArchiveWriter.contentDigest`, if the bytes change without a meaning. */
  readonly meaning?: string;
  /** Set for a symbolic link, which is saved as a link. */
  readonly target?: Buffer;
}

/** A part of the home that is saved, and restored, as a whole. */
export interface BackupStore {
  /** The store's top-level files and folders in the home. A restore replaces all of them. */
  readonly names: readonly string[];
  /**
   * Yields the files and folders to save. Each entry is read before the next is requested. `scratch` is a folder for
   * snapshots. `warn` is called for each part that is left out. `sources` says where to read each
   * service's files. By default they are read from the home, and nothing checks that they are as of one moment.
   */
  entries(
    scratch: string,
    warn: (problem: string) => void,
    sources?: ReadonlyMap<string, DataSource>,
  ): Iterable<BackupEntry>;
  /** Throws unless this store's files in `folder`, which is laid out like a home, are intact. */
  check(folder: string): void;
}
