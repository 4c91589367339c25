import { Database } from "bun:sqlite";
import { rmSync } from "node:fs";
import { tolerating } from "../../../base/mod.ts";
import { GONE } from "../non_utf8_paths.ts";
import { copyWithin } from "../open_within_folder.ts";
import { stampOf, textAt } from "./copy_between_writes.ts";

/** A log begins anew after a thousand pages or so: of so many copies one is whole, unless the service writes without a pause. */
const COPIES_MAX = 5;
const LOG_HEADER_BYTES = 32;
/** SQLite's, beside a database. */
const LOGS = ["-wal", "-journal"];

/** How the copy of a database turned out. */
export interface CheckedCopy {
  /** Whether the database changed meanwhile, however often it was copied. */
  readonly hasChanged: boolean;
  /** What SQLite's check finds wrong with the copy. */
  readonly damage: string | undefined;
}

/**
 * Copies a SQLite database that nobody else can read, because its service has locked it for good, or that changes too fast. The
 * copy is checked: it may be of several moments. Throws like `openWithin`.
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
 * The same for as long as a log, which is copied after its database, has every page that is written into the database: a log
 * that begins anew has another header (https://sqlite.org/fileformat.html#the_write_ahead_log).
 */
function generationOf(path: string): string {
  return textAt(`${path}-wal`, 0, LOG_HEADER_BYTES) || stampOf(path);
}

function copyIfThere(source: string, target: string, within: string): void {
  rmSync(target, { force: true });
  tolerating(GONE, () => copyWithin(source, target, within));
}

/** Opening the copy replays its log, as its service would after a restore. */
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
