/**
 * Answers the methods that `../role_api.ts` declares. `StoreService` has those for keys, leases and access; it converts their
 * arguments with `api_conversions.ts`, and streams watches with `watch_stream.ts`. `AdminAndPeerService` has the
 * methods that operators call, and those that members call on each other. `untrusted_caller_guard.ts` limits what installed
 * and sandboxed services get from a store without rules. `StagedStoreService` keeps a stage in its keys, and
 * `production_keys.ts` keeps production out of them.
 */
export { AdminAndPeerService } from "./admin_and_peer_service.ts";
export { StagedStoreService } from "./staged_store_service.ts";
