/**
 * The services that are deployed on this node, as the supervisor and the autoscaler read them.
 *
 * `DeployedServices` keeps the services of `state.db` in memory. `service_settings.ts` has the defaults and bounds of
 * their settings.
 */
export { DeployedServices } from "./deployed_services.ts";
export {
  ALWAYS_ALL,
  assertCount,
  assertTogether,
  checkBounds,
  IDLE_MS_DEFAULT,
  OBSERVE_MS_DEFAULT,
  scalingModeOf,
  type Settings,
  settingsAfter,
} from "./service_settings.ts";
export { unknownServiceError } from "./unknown_service_error.ts";
