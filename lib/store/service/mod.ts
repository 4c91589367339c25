/**
 * Implements the methods that `../role_api.ts` declares. `StoreService` has the methods for keys, leases and access
 * rules; it converts their arguments with `api_conversions.ts`, and streams watches with `watch_stream.ts`.
 * `AdminAndPeerService` has the methods that operators call, and those that members call on each other.
 * `untrusted_caller_guard.ts` limits the access of installed and sandboxed services to a store without rules.
 * `StagedStoreService` confines a stage to its own keys, and `production_keys.ts` hides those keys from production.
 */
export { AdminAndPeerService } from "./admin_and_peer_service.ts";
export { StagedStoreService } from "./staged_store_service.ts";
