import type { Database } from "bun:sqlite";
import { statSync } from "node:fs";
import { uptime } from "node:os";
import { MS, SECOND } from "../base/mod.ts";
import { beginningOf } from "./file_checks.ts";
import { strayLog } from "./state_errors.ts";
import { framesOf } from "./wal_frames.ts";

/** Where a database has `user_version` and `application_id`: https://sqlite.org/fileformat.html#the_database_header */
const MARK_OFFSET = 60;
const PREVIOUS_OFFSET = 68;
const HEADER_BYTES = 100;
/**
 * How long a mismatch between a database and its write-ahead log must persist to be an error. A concurrent writer can
 * cause a brief one.
 */
const STRAY_MS_MIN = 300 * MS;
const POLL_MS = 5 * MS;
/**
 * The time limit for checking a write-ahead log against its database. Files that keep changing for this long are in
 * use, so they belong together.
 */
const CHECK_MS_MAX = 5 * SECOND;
/**
 * The ctimes of a database and its log count as equal within this distance, since a `chown` or `chmod` reaches both
 * files that quickly.
 */
const SAME_TIME_MS = 20 * MS;
/** The maximum duration of a checkpoint, even on a slow SD card. */
const MOVING_MS_MAX = 10 * SECOND;

/** The mark that each change writes into the first page: a random number, and that of the previous change. */
interface Mark {
  readonly own: number;
  readonly previous: number;
}

/**
 * Writes a new random number, and the previous one, into the database header, so that a write-ahead log can be matched
 * to its database. Call it inside the transaction of each change.
 */
export function markChange(database: Database): void {
  const before = database.query<{ user_version: number }, []>("PRAGMA user_version").get()?.user_version ?? 0;
  const [random = 0] = crypto.getRandomValues(new Int32Array(1));
  database.run(`PRAGMA application_id = ${before}`);
  // Avoid 0, which means that a database was never marked.
  database.run(`PRAGMA user_version = ${random || 1}`);
}

/**
 * Throws DATA_LOSS if the write-ahead log beside the database at `path` belongs to another database or another state of
 * this one, since SQLite would replay it anyway. A log without the marks of `markChange` passes, because older agents
 * (commit 5e40779) wrote none. Call it before this process opens the database: closing a file releases SQLite's locks
 * on it.
 */
export function assertOwnLog(path: string): void {
  let seen: string | undefined;
  const startedAt = performance.now();
  for (let sameSince = startedAt; performance.now() - startedAt < CHECK_MS_MAX; Bun.sleepSync(POLL_MS)) {
    const stored = markIn(beginningOf(path, HEADER_BYTES));
    const logged = marksIn(`${path}-wal`);
    const isNext = logged[0]?.previous === stored.own;
    // The log belongs to this database if it contains the database's current mark, because checkpointed changes stay in
    // the log until SQLite resets it.
    const isOwn = logged.length === 0 || logged.some(({ own }) => own === stored.own);
    if (isOwn || (isNext && !isYoungerThanLog(path))) return;
    const now = JSON.stringify([stored, logged]);
    if (now !== seen) sameSince = performance.now();
    else if (performance.now() - sameSince >= STRAY_MS_MIN) throw strayLog(path);
    seen = now;
  }
}

/**
 * Whether the database file was replaced after its write-ahead log was written. The header's change marks cannot reveal
 * a copy from just before the log's first change, but the ctime can: only a checkpoint touches the database, and it
 * writes the marks first. Only a power loss can lose the marks and keep the ctime.
 */
function isYoungerThanLog(path: string): boolean {
  const log = statSync(`${path}-wal`, { throwIfNoEntry: false });
  if (log === undefined) return false;
  const startedAt = Date.now() - uptime() * SECOND;
  return statSync(path).ctimeMs > log.ctimeMs + (log.ctimeMs < startedAt ? MOVING_MS_MAX : SAME_TIME_MS);
}

function marksIn(log: string): Mark[] {
  const marks: Mark[] = [];
  for (const { page, content } of framesOf(log)) if (page === 1) marks.push(markIn(content));
  return marks;
}

function markIn(page: Uint8Array): Mark {
  const view = new DataView(page.buffer, page.byteOffset);
  return { own: view.getInt32(MARK_OFFSET), previous: view.getInt32(PREVIOUS_OFFSET) };
}
