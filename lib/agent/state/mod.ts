/**
 * A node's desired state on disk: services, their settings, their releases. Running processes are not stored; the agent
 * finds them by their locks.
 *
 * **One SQLite database**, `state.db`, with a write-ahead log and a full sync of every commit. Once a method has
 * returned, its change survives a loss of power; a method that threw did nothing.
 * `docs/internals/decisions/0012-state-is-one-sqlite-file.md` has the alternatives.
 *
 * **A file is judged before it is touched** (`open_database.ts`).
 * - SQLite takes an empty file for a new database. So a new one is made beside its place and linked to its name when it
 *   is whole, and an empty file is a damaged one.
 * - SQLite opens a file that it may not write for reading only. So the permission is checked first.
 * - A connection that only reads looks at format, tables and structure. The error names the file and says what to do.
 * - Cell never deletes, repairs or replaces the file.
 *
 * **Values have checksums.** SQLite notices a damaged structure, but not a flipped bit in a value, and a wrong number
 * of instances is worse than an error. So every row has a checksum of its values, which is checked when the file is
 * opened and whenever the row is read.
 *
 * **The log is emptied after every change**, into the database, before the method returns. SQLite takes a damaged log
 * for one that ends earlier, and an earlier state would pass for the newest.
 *
 * **A log belongs to one state.** SQLite replays the log that it finds beside a database, even if it was written for
 * another file of that name. A backup that is put in place by itself would be damaged by it, or become the old state
 * again. So every change marks the first page (`wal_mismatch_check.ts`), and a log that does not continue the marks of its
 * database is an error.
 *
 * **Everything about a service is in this one file**, so a deploy is one transaction, and a release that fails takes
 * its settings back with it (`EarlierStates`). The agent migrates a state of format 1 when it opens it (`format_1.ts`).
 *
 * **Invariants.** A service has at least one active release, and at most one candidate. The numbers of its releases
 * only grow while it exists. Every method is one transaction; `atomically` makes one of several.
 */
export { assertOwnLog } from "./wal_mismatch_check.ts";
export { neededReleases, remembered, survivingReleases } from "./surviving_releases.ts";
export { formatOf, type OpenOptions } from "./open_database.ts";
export { StateStore } from "./state_store.ts";
export { SIDE_FILES } from "./format_1.ts";
export { settingsOf } from "./row_mapping.ts";
export type {
  ReleaseCode,
  ReleaseMarks,
  RememberedRelease,
  StoredRelease,
  StoredService,
  StoredSettings,
} from "./stored_types.ts";
