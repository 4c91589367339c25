import { KIB, MIB } from "../../base/mod.ts";

/**
 * The first line of a backup. Length-prefixed parts follow, as in a package archive:
 * - a `BackupHead`;
 * - an `EntryHead` for each file and folder. A file's content follows in parts of at most `CONTENT_BYTES_MAX`, ended by
 *   an empty part;
 * - an empty part that ends the entries.
 *
 * The last 32 bytes are the SHA-256 of everything before them.
 */
export const FIRST_LINE = "cell backup 1\n";
/**
 * The first line of a backup with holes. Among a file's parts, a length above
 * `HOLE_BASE` stands for so many zeros as it exceeds that, and no bytes follow it.
 *
 * The writer knows only at the end whether there are holes. So the checksum begins with `FIRST_LINE` all the same, and
 * ends with this line.
 */
export const FIRST_LINE_WITH_HOLES = "cell backup 3\n";
/** The first line of a backup with symbolic links. It is like one with holes otherwise. */
export const FIRST_LINE_WITH_LINKS = "cell backup 4\n";
export const HOLE_BASE: number = 2 ** 31;
/** Matches the first line of a backup file of any format version. */
export const FIRST_LINE_PATTERN = /^cell backup (\d{1,9})\n/;
export const DIGEST_BYTES = 32;
export const HEAD_BYTES_MAX = 64 * KIB;
export const CONTENT_BYTES_MAX = 1 * MIB;

/** The header of a backup. */
export interface BackupHead {
  /** The name of the node. */
  readonly node: string;
  /** When the backup was made, in milliseconds since 1970. */
  readonly createdAt: number;
  /** Whether the backup marks each folder that is not as of one moment. Absent up to Cell 0.3.0. */
  readonly marksDoubts?: boolean;
}

/** The header of a file or folder in a backup. */
export interface EntryHead {
  /** The path relative to the home, with "/" as separator. */
  readonly path: string;
  /** Set if the path is not valid UTF-8. Each character of `path` is then one byte. */
  readonly encoding?: "latin1";
  readonly kind: "file" | "folder" | "link";
  /** The target of a link. Each character is one byte. */
  readonly target?: string;
  /** The permission bits of `savedMode`. Up to Cell 0.4.0, writers and readers kept only the owner's. */
  readonly mode: number;
  /** The modification time, in milliseconds since 1970. */
  readonly modifiedAt: number;
  /** Set by Cell 0.4.0 on a second entry of a service's folder, after its files: why the service may not start from them. */
  readonly doubt?: string;
}

/** Whether a path lies within a service's folder, which only its owner can enter. */
export function isServiceFile(path: string): boolean {
  return /^data\/[^/]+\/./s.test(path);
}

/** The permission bits that a backup keeps. Cell's own files are private, whatever their mode was. */
export function savedMode(path: string, mode: number): number {
  return mode & (isServiceFile(path) ? 0o777 : 0o700);
}
