import { Database, SQLiteError } from "bun:sqlite";
import { closeSync, existsSync, openSync } from "node:fs";
import { join } from "node:path";
import { CellError } from "../../../base/mod.ts";
import { eventsFolder } from "../../../host/home/mod.ts";
import type { BackupEntry, BackupStore } from "./store_interface.ts";

const FOLDER = "events";
const DATABASE = "events.db";
const FILES = ["handlers", "schedules"];

/** The part of a backup with this node's queued events, dead letters, known event handlers and schedules. */
export const EVENTS: BackupStore = {
  names: [FOLDER],

  *entries(scratch, warn): Generator<BackupEntry, void, void> {
    const folder = eventsFolder();
    if (!existsSync(folder)) return;
    const source = join(folder, DATABASE);
    const copy = join(scratch, DATABASE);
    const hasDatabase = existsSync(source);
    const problem = hasDatabase ? copyDatabase(source, copy) : undefined;
    // Omit the whole folder, so that restoring this backup leaves the node's existing events unchanged.
    if (problem !== undefined) return warn(`${FOLDER}/${DATABASE} cannot be read (${problem}): left out`);
    yield { path: FOLDER, source: folder };
    for (const file of FILES) yield { path: `${FOLDER}/${file}`, source: join(folder, file), mayGo: true };
    if (hasDatabase) yield { path: `${FOLDER}/${DATABASE}`, source: copy };
  },

  // Nothing to check: the agent validates the event files when it reads them, and can run services without them.
  check() {},
};

/**
 * Counts the queued events and dead letters that exist only in `replaced`, the folder of files that a restore replaced.
 */
export function eventsOnlyIn(replaced: string): number {
  const before = idsIn(join(replaced, FOLDER));
  return before.size === 0 ? 0 : before.difference(idsIn(eventsFolder())).size;
}

/** Returns the ids of the events and dead letters in `folder`; empty if the database is missing or damaged. */
function idsIn(folder: string): Set<unknown> {
  try {
    using database = new Database(join(folder, DATABASE), { readwrite: true });
    return new Set(database.query("SELECT id FROM events UNION ALL SELECT id FROM dead").values().flat());
  } catch (error) {
    if (error instanceof SQLiteError) return new Set();
    throw error;
  }
}

/**
 * Takes a consistent snapshot while the agent writes. Returns the reason if `source` cannot be read. Throws
 * RESOURCE_EXHAUSTED.
 */
function copyDatabase(source: string, copy: string): string | undefined {
  // Create the file first, because SQLite would make it world-readable.
  closeSync(openSync(copy, "wx", 0o600));
  try {
    using database = new Database(source, { readwrite: true });
    database.run("PRAGMA busy_timeout = 5000");
    database.run("VACUUM INTO ?", [copy]);
    return undefined;
  } catch (error) {
    if (!(error instanceof SQLiteError)) throw error;
    if (error.code !== "SQLITE_FULL") return error.message;
    throw new CellError("RESOURCE_EXHAUSTED", "copying the events: the disk is full", { cause: error });
  }
}
