/**
 * Stores this node's events and dead letters on disk. `EventStore` batches the core's changes: all that arrive during
 * one flush share the next. `EventDatabase` has the SQLite tables. Its methods block, so it runs in
 * `database_thread.ts`, and the store calls it through `DatabaseThreadClient`. `DelayedTable` has the events that are
 * not due yet, and `BundledTable` those that travel in bundles. `snapshotEvents` copies the database for the cluster's backup.
 */
export {
  type ArrivingRow,
  COMPARED_MAX,
  type Comparison,
  DELAYED_EVENTS_MAX,
  DELAYED_TABLES,
  type DelayedCount,
  type DelayedHead,
  type DelayedRow,
  type Superseded,
} from "./delayed_table.ts";
export { DEAD_BY_TIME, type DeadPage, type DeadRow, PAGE_BYTES_MAX, PAGE_ROWS_MAX } from "./event_database.ts";
export { EventStore } from "./event_store.ts";
export { snapshotEvents } from "./snapshot_events.ts";
export type { Acknowledgement, FarKey, NumberedEvent, OutgoingHead, StreamCounts } from "./bundled_table.ts";
