/**
 * Keeps this node's copies of services' data. `../ownership` decides which node owns the data, and `lib/data` copies it.
 * `DataNode` runs a `Replica` for each service of which this node has or needs a copy. `DataLeases` is the only part that
 * is loaded on a node without replicated data and without a backup.
 *
 * `Transfers` backs up, pulls and replaces the data that this node owns. `UncopiedFolders` gives it the folders of
 * services without `[cell.data]`, and `StoppedData` those of stopped services. `EventsBackup` keeps this node's events
 * in the cluster's backup.
 *
 * `KeyTransfers` lists, pulls, restores and deletes the database of a single key.
 */
export { DataLeases } from "./data_leases.ts";
export { SyncService } from "./sync_service.ts";
export type { SecretsSource } from "./backups.ts";
export type { DataOptions } from "./data_options.ts";
