/**
 * One SQLite database for each key. `keyedDatabase` declares them, a `DatabasePool` keeps the recently used ones open,
 * and `replace_key.ts` restores or deletes one.
 *
 * **No sync blocks a call to a cold key.** SQLite would sync five times to open, write and close a database, on the thread
 * that serves all keys. The gate already makes a commit durable before its answer, so `KeyFile` leaves out the syncs of a
 * new log, and makes those of the last checkpoint in the background, in SQLite's order: the log, then the database.
 *
 * **Databases are locked exclusively.** They then need no `-shm` file, whose mapping the gate would have to look at before
 * each answer, and no lock for each statement.
 */
export { keyedDatabase, openKeys, useMemoryForKeys } from "./keyed_database.ts";
export { replaceKeyFile } from "./replace_key.ts";
