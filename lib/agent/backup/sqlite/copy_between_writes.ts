import { fstatSync, readSync, statSync } from "node:fs";
import { tolerating } from "../../../base/mod.ts";
import { GONE } from "../non_utf8_paths.ts";
import { copyWithin, openWithin } from "../open_within_folder.ts";

/** The change counter of a SQLite database: https://sqlite.org/fileformat.html#the_database_header */
const COUNTER_OFFSET = 24;
const COUNTER_BYTES = 4;
const MAGIC = "SQLite format 3\0";
/** A journal in use begins with these many bytes that are not zero. */
const JOURNAL_MAGIC_BYTES = 8;
const ATTEMPTS_MAX = 100;
const PAUSE_MS = 5;

/**
 * Copies a SQLite database with a rollback journal between two changes. A lock would make the changes of its service fail, so the
 * file is copied until no change came in between: a journal is there during each, and each raises the counter. False when changes
 * came too fast, or the file is something else or gone.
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

/** Copies the file once; whether it stayed as it was meanwhile. */
function copiedSteadily(source: string, target: string, within: string): boolean {
  const before = stampOf(source);
  if (isChanging(source)) return false;
  copyWithin(source, target, within);
  return !isChanging(source) && stampOf(source) === before;
}

/** Another one after each change. A process that locks the file for itself leaves the counter as it is. */
export function stampOf(path: string): string {
  const { mtimeMs, size } = statSync(path);
  return [textAt(path, COUNTER_OFFSET, COUNTER_BYTES), mtimeMs, size].join();
}

/** Whether a change is being made, or was interrupted by a crash. */
function isChanging(path: string): boolean {
  return /[^\0]/.test(textAt(`${path}-journal`, 0, JOURNAL_MAGIC_BYTES));
}

/** Bytes of a file, one a character. Empty where there is no file; shorter where it ends before. */
export function textAt(path: string, at: number, length: number): string {
  return tolerating(GONE, () => {
    using file = openWithin(path, undefined);
    if (!fstatSync(file.fd).isFile()) return "";
    const bytes = Buffer.alloc(length);
    return bytes.toString("latin1", 0, readSync(file.fd, bytes, 0, length, at));
  }) ?? "";
}
