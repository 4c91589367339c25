/**
 * A node's desired state on disk: services, their settings and their releases. Running processes are not stored; the
 * agent finds them by their locks.
 *
 * **The state is one SQLite database**, `state.db`, with a write-ahead log and a full sync of every commit. Once a
 * method has returned, its change survives a power loss; a method that throws changes nothing.
 * `docs/internals/decisions/0012-state-is-one-sqlite-file.md` has the alternatives.
 *
 * **The file is validated before it is written** (`open_database.ts`).
 * - SQLite treats an empty file as a new database. So Cell creates a database under a temporary name and links it into
 *   place when it is complete, and treats an empty file as damaged.
 * - SQLite silently opens an unwritable file read-only. So the permission is checked first.
 * - A read-only connection checks the format, tables and structure. The error names the file and gives advice.
 * - Cell never deletes, repairs or replaces the file.
 *
 * **Rows have checksums.** SQLite detects a damaged structure, but not a flipped bit in a value, and a wrong instance
 * count is worse than an error. Each row's checksum is verified when the file is opened and whenever the row is read.
 *
 * **The log is checkpointed after every change**, before the method returns. SQLite treats a damaged log as a shorter
 * one, which would silently bring back an earlier state.
 *
 * **The log must match the database.** SQLite replays any log that it finds beside a database, even one that was
 * written for another file of that name. That would corrupt or revert a backup that was copied into place alone. So
 * every change marks the first page (`wal_mismatch_check.ts`), and a log that does not continue the marks of its
 * database is an error.
 *
 * **Everything about a service is in this one file**, so a deploy is one transaction, and the settings of a failed
 * release are reverted with it (`EarlierStates`). `lib/migration` converts an earlier format.
 *
 * **Invariants.** A service has at least one active release, and at most one candidate. Its release numbers only grow
 * while it exists. Every method is one transaction; `atomically` combines several.
 */
export { assertOwnLog } from "./wal_mismatch_check.ts";
export { isLent, neededReleases, remembered, survivingReleases } from "./surviving_releases.ts";
export { formatOf } from "./open_database.ts";
export { StateStore } from "./state_store.ts";
export { type ReleaseRow, type ServiceRow, TABLES } from "./tables.ts";
export { releaseOf, settingsOf } from "./row_mapping.ts";
export type {
  Deployment,
  NumberedService,
  ReleaseCode,
  ReleaseMarks,
  RememberedRelease,
  StoredRelease,
  StoredService,
  StoredSettings,
} from "./stored_types.ts";
