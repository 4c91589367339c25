/**
 * Connects `lib/data` with this agent. `DataLeases` stands between the fleet and the leases, and is all that a node without such a
 * service loads. `DataNode` runs a `Replica` for each service of which this node has, or is to have, a copy.
 */
export { DataLeases } from "./data_leases.ts";
export { SyncService } from "./sync_service.ts";
