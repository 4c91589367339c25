/**
 * Connects `lib/data` and `../ownership`, which makes the decisions, with this agent. `DataLeases` is the only part that
 * is loaded on a node without replicated data. `DataNode` runs a `Replica` for each service of which this node has or
 * needs a copy.
 */
export { DataLeases } from "./data_leases.ts";
export { SyncService } from "./sync_service.ts";
export type { SecretsSource } from "./backups.ts";
export type { DataOptions } from "./data_options.ts";
