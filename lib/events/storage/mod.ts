/**
 * The events and dead letters of this node on its disk. `EventStore` batches the core's changes: one flush for all that came
 * meanwhile. `EventDatabase` has the SQLite tables. Its methods block, so it runs in `database_thread.ts`, and the store calls it
 * through `DatabaseThreadClient`.
 */
export type { DeadRow } from "./event_database.ts";
export { EventStore } from "./event_store.ts";
