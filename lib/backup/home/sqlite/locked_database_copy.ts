import { Database } from "bun:sqlite";
import { rmSync } from "node:fs";
import { tolerating } from "../../../base/mod.ts";
import { GONE } from "../non_utf8_paths.ts";
import { copyWithin } from "../open_within_folder.ts";
import { LEASED, stampOf, textAt } from "./copy_between_writes.ts";

/**
 * The maximum number of copy attempts. A log is reset about every thousand pages, so one succeeds unless the service
 * writes nonstop.
 */
const COPIES_MAX = 5;
const LOG_HEADER_BYTES = 32;
/** The suffixes of SQLite's write-ahead log and rollback journal. */
const LOGS = ["-wal", "-journal"];

/** How the copy of a database turned out. */
export interface CheckedCopy {
  /** Whether the database changed during every copy attempt. */
  readonly hasChanged: boolean;
  /** The problem that SQLite's integrity check found in the copy, if any. */
  readonly damage: string | undefined;
}

/**
 * Copies a SQLite database that its service has locked exclusively, or that changes too fast for the other methods. The
 * copy may be inconsistent, so its integrity is checked. Throws like `openWithin`.
 */
export function checkedCopy(source: string, target: string, within: string): CheckedCopy {
  for (let copies = 1;; copies++) {
    const before = generationOf(source);
    copyWithin(source, target, within);
    for (const ending of LOGS) copyIfThere(source + ending, target + ending, within);
    const hasChanged = generationOf(source) !== before;
    const isLast = copies === COPIES_MAX;
    if (hasChanged && !isLast) continue;
    const damage = damageOf(target);
    if (damage === undefined || isLast) return { hasChanged, damage };
  }
}

/**
 * Returns a value that changes when the write-ahead log is reset. Until then, a log that is copied after its database
 * contains every page written to the database (https://sqlite.org/fileformat.html#the_write_ahead_log).
 */
function generationOf(path: string): string {
  return textAt(`${path}-wal`, 0, LOG_HEADER_BYTES) || stampOf(path);
}

function copyIfThere(source: string, target: string, within: string): void {
  rmSync(target, { force: true });
  tolerating([...GONE, LEASED], () => copyWithin(source, target, within));
}

/**
 * Returns the integrity error of a copy, if any. Opening the copy replays its log, as the service would after a
 * restore.
 */
function damageOf(path: string): string | undefined {
  let database: Database | undefined;
  try {
    database = new Database(path);
    const found = database.query("PRAGMA integrity_check(1)").get() as { integrity_check: string };
    return found.integrity_check === "ok" ? undefined : found.integrity_check.replaceAll("\n", " ");
  } catch (error) {
    return (error as Error).message;
  } finally {
    database?.close();
    rmSync(`${path}-shm`, { force: true });
  }
}
