/**
 * One SQLite database for each key. `KeyedDatabases` gives them to the runs of keyed methods, and a `DatabasePool`
 * keeps the recently used ones open.
 *
 * **No sync blocks a call to a cold key.** SQLite would sync five times to open, write and close a database, on the thread
 * that serves all keys. The gate already makes a commit durable before its answer, so `KeyFile` leaves out the syncs of a
 * new log, and makes those of the last checkpoint in the background, in SQLite's order: the log, then the database.
 *
 * **Databases are locked exclusively.** They then need no `-shm` file, whose mapping the gate would have to look at before
 * each answer, and no lock for each statement.
 */
export { ownDatabases } from "./keyed_database.ts";
