import { KIB, MIB } from "../../base/mod.ts";

/**
 * A backup is this line, then parts as archives of packages have them, each behind its length: a `BackupHead`; an
 * `EntryHead` for each file and folder, and behind that of a file its content in parts of at most `CONTENT_BYTES_MAX`, closed
 * by an empty one; an empty part where the next entry would begin. The last 32 bytes are the SHA-256 of all before them.
 */
export const FIRST_LINE = "cell backup 1\n";
/** The first line of any version. */
export const FIRST_LINE_PATTERN = /^cell backup (\d{1,9})\n/;
export const DIGEST_BYTES = 32;
export const HEAD_BYTES_MAX = 64 * KIB;
export const CONTENT_BYTES_MAX = 1 * MIB;

/** The first part: about the backup itself. */
export interface BackupHead {
  /** The name of the node. */
  readonly node: string;
  /** Milliseconds since 1970. */
  readonly createdAt: number;
}

/** The part before the content of a file, and all that there is of a folder. */
export interface EntryHead {
  /** Its place in the home, with "/" between names. */
  readonly path: string;
  /** Of a path that is no UTF-8: each character stands for one byte. */
  readonly encoding?: "latin1";
  readonly kind: "file" | "folder";
  /** The rights of its owner. */
  readonly mode: number;
  /** Milliseconds since 1970. */
  readonly modifiedAt: number;
}
