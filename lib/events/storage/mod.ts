/**
 * The events and dead letters of this node on its disk. `EventStore` batches the core's changes: one flush for all that came
 * meanwhile. `EventDatabase` has the SQLite tables. Its methods block, so it runs in `database_thread.ts`, and the store calls it
 * through `DatabaseThreadClient`. `DelayedTable` has the events that are not due yet.
 */
export {
  type ArrivingRow,
  COMPARED_MAX,
  type Comparison,
  DELAYED_EVENTS_MAX,
  type DelayedCount,
  type DelayedHead,
  type DelayedRow,
  type Superseded,
} from "./delayed_table.ts";
export { type DeadPage, type DeadRow, PAGE_BYTES_MAX, PAGE_ROWS_MAX, type StoredTotals } from "./event_database.ts";
export { EventStore } from "./event_store.ts";
