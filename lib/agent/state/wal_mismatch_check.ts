import type { Database } from "bun:sqlite";
import { closeSync, openSync, readSync, statSync } from "node:fs";
import { uptime } from "node:os";
import { MS, SECOND } from "../../base/mod.ts";
import { strayLog } from "./state_errors.ts";
import { framesOf } from "./wal_frames.ts";

/** Where a database has `user_version` and `application_id`: https://sqlite.org/fileformat.html#the_database_header */
const MARK_OFFSET = 60;
const PREVIOUS_OFFSET = 68;
const HEADER_BYTES = 100;
/** A process that uses the database changes both files between two reads, or is held up in the middle of a change. */
const STRAY_MS_MIN = 300 * MS;
const POLL_MS = 5 * MS;
/** Files that change for longer than this are in use, so the log belongs to its database. */
const CHECK_MS_MAX = 5 * SECOND;
/** A command that changes the owner or the mode of all files comes to both in this time. */
const SAME_TIME_MS = 20 * MS;
/** Moving a log into its database takes less, also on a slow card. */
const MOVING_MS_MAX = 10 * SECOND;

/** What a change leaves in the first page: a random number, and that of the change before. */
interface Mark {
  readonly own: number;
  readonly previous: number;
}

/** Marks a change of the database, in whose transaction this runs. */
export function markChange(database: Database): void {
  const before = database.query<{ user_version: number }, []>("PRAGMA user_version").get()?.user_version ?? 0;
  const [random = 0] = crypto.getRandomValues(new Int32Array(1));
  database.run(`PRAGMA application_id = ${before}`);
  // 0 is what a database has that was never marked.
  database.run(`PRAGMA user_version = ${random || 1}`);
}

/**
 * Throws DATA_LOSS when the log beside the database at `path` continues another database, or another state of this one: SQLite
 * would replay it all the same. A log without any mark passes: 5e40779 wrote none. Only for a process that has not
 * opened the database yet: closing a file gives up SQLite's locks on it.
 */
export function assertOwnLog(path: string): void {
  let seen: string | undefined;
  const startedAt = performance.now();
  for (let sameSince = startedAt; performance.now() - startedAt < CHECK_MS_MAX; Bun.sleepSync(POLL_MS)) {
    const stored = storedMark(path);
    const logged = marksIn(`${path}-wal`);
    const isNext = logged[0]?.previous === stored.own;
    // Changes that were moved into the database stay in the log until it is begun anew.
    const isOwn = logged.length === 0 || logged.some(({ own }) => own === stored.own);
    if (isOwn || (isNext && !isYoungerThanLog(path))) return;
    const now = JSON.stringify([stored, logged]);
    if (now !== seen) sameSince = performance.now();
    else if (performance.now() - sameSince >= STRAY_MS_MIN) throw strayLog(path);
    seen = now;
  }
}

/**
 * Whether a database was put where it is after its log was written. A copy from just before the first change in the log cannot
 * be told by its marks, but nothing touches a database between the first change in a log and the move of that into the
 * database, which begins with the marks. Only a loss of power can undo these and leave the time.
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

function storedMark(path: string): Mark {
  const fd = openSync(path, "r");
  try {
    const header = new Uint8Array(HEADER_BYTES);
    readSync(fd, header, 0, HEADER_BYTES, 0);
    return markIn(header);
  } finally {
    closeSync(fd);
  }
}

function markIn(page: Uint8Array): Mark {
  const view = new DataView(page.buffer, page.byteOffset);
  return { own: view.getInt32(MARK_OFFSET), previous: view.getInt32(PREVIOUS_OFFSET) };
}
