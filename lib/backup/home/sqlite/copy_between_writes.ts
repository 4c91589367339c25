import { fstatSync, readSync, statSync } from "node:fs";
import { tolerating } from "../../../base/mod.ts";
import { GONE } from "../non_utf8_paths.ts";
import { copyWithin, openWithin } from "../open_within_folder.ts";

/** The change counter of a SQLite database: https://sqlite.org/fileformat.html#the_database_header */
const COUNTER_OFFSET = 24;
const COUNTER_BYTES = 4;
const MAGIC = "SQLite format 3\0";
/** The length of a rollback journal's magic number, which is non-zero while the journal is in use. */
const JOURNAL_MAGIC_BYTES = 8;
const ATTEMPTS_MAX = 100;
const PAUSE_MS = 5;
/** The error of opening a journal on which the agent has a lease. Such a journal has no records. */
export const LEASED = "EAGAIN";

/**
 * Copies a SQLite database in rollback-journal mode between two transactions. A lock would make the service's writes
 * fail, so the copy is repeated until no write overlaps it: each write creates a journal and increments the change
 * counter. Returns false if writes are too frequent, or the file is missing or not a database.
 */
export function copyBetweenWrites(source: string, target: string, within: string): boolean {
  if (!isDatabase(source)) return false;
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
    const isSteady = tolerating(GONE, () => copiedSteadily(source, target, within));
    if (isSteady === undefined) return false;
    if (isSteady) return true;
    Bun.sleepSync(PAUSE_MS);
  }
  return false;
}

/** Whether a file is a SQLite database, by how it begins. */
export function isDatabase(path: string): boolean {
  return textAt(path, 0, MAGIC.length) === MAGIC;
}

/** Copies the file once. Returns whether it stayed unchanged during the copy. */
function copiedSteadily(source: string, target: string, within: string): boolean {
  const before = stampOf(source);
  if (isChanging(source)) return false;
  copyWithin(source, target, within);
  return !isChanging(source) && stampOf(source) === before;
}

/**
 * Returns a stamp that changes with each write. It includes mtime and size, because exclusive locking mode does not
 * update the counter.
 */
export function stampOf(path: string): string {
  const { mtimeMs, size } = statSync(path);
  return [textAt(path, COUNTER_OFFSET, COUNTER_BYTES), mtimeMs, size].join();
}

/** Whether a SQLite database has a write transaction in progress, or one that a crash interrupted. */
function isChanging(path: string): boolean {
  return /[^\0]/.test(tolerating([LEASED], () => textAt(`${path}-journal`, 0, JOURNAL_MAGIC_BYTES)) ?? "");
}

/** Reads a range of a file as Latin-1. The result is empty for a missing file, and shorter at the end of the file. */
export function textAt(path: string, at: number, length: number): string {
  return tolerating(GONE, () => {
    using file = openWithin(path, undefined);
    if (!fstatSync(file.fd).isFile()) return "";
    const bytes = Buffer.alloc(length);
    return bytes.toString("latin1", 0, readSync(file.fd, bytes, 0, length, at));
  }) ?? "";
}
