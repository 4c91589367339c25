/**
 * What is deployed on this node, as the supervisor and the autoscaler read it.
 *
 * `DeployedServices` keeps the services of `state.db` in memory. `service_settings.ts` has the defaults and bounds of
 * their settings, and `fleet_release_marker.ts` tells a release of the cluster from one that was deployed by hand. Settings
 * that `state.db` has no column for lie in JSON files with one entry for each service (`per_service_json_file.ts`),
 * such as `swaps.json` (`swap_mode_store.ts`).
 */
export { DeployedServices } from "./deployed_services.ts";
export { markOf, markVariable } from "./fleet_release_marker.ts";
export { readServiceTable, TABLE_FORMAT } from "./per_service_json_file.ts";
export {
  ALWAYS_ALL,
  assertCount,
  assertTogether,
  checkBounds,
  IDLE_MS_DEFAULT,
  OBSERVE_MS_DEFAULT,
  type Settings,
  settingsAfter,
} from "./service_settings.ts";
export { SwapModeStore } from "./swap_mode_store.ts";
export { unknownServiceError } from "./unknown_service_error.ts";
