/** Copies the database of events in a thread of its own. In the database's thread, a large copy would delay all publishers. */
import { Database } from "bun:sqlite";
import { closeSync, openSync } from "node:fs";
import { isMainThread, parentPort, workerData } from "node:worker_threads";

/** This module's URL, as in `database_thread.ts`. */
export const url: string = import.meta.url;

/** The facts about a finished copy. */
export interface EventSnapshot {
  readonly hasEvents: boolean;
  /** Whether a commit was under way. The files then already look changed, although the copy may lack that commit. */
  readonly mayLackCommit: boolean;
}

const HAS_EVENTS = "SELECT 1 FROM jobs UNION ALL SELECT 1 FROM delayed UNION ALL SELECT 1 FROM dead LIMIT 1";

function writeSnapshot(source: string, copy: string): EventSnapshot {
  // SQLite would make the file world-readable, and refuses one with the remains of an earlier attempt.
  closeSync(openSync(copy, "w", 0o600));
  using database = new Database(source, { readwrite: true });
  const mayLackCommit = isBeingWritten(database);
  database.run("PRAGMA busy_timeout = 5000");
  database.run("VACUUM INTO ?", [copy]);
  using written = new Database(copy, { readonly: true });
  return { hasEvents: written.query(HAS_EVENTS).get() !== null, mayLackCommit };
}

/** Any other fault than a lock makes the copy fail too. */
function isBeingWritten(database: Database): boolean {
  try {
    database.run("BEGIN IMMEDIATE");
    database.run("ROLLBACK");
    return false;
  } catch {
    return true;
  }
}

if (!isMainThread) parentPort!.postMessage(writeSnapshot(workerData.source, workerData.copy));
