/**
 * The services that are deployed on this node, as the supervisor and the autoscaler read them.
 *
 * `DeployedServices` keeps the services of `state.db` in memory. `service_settings.ts` has the defaults and bounds of
 * their settings.
 */
export { DeployedServices } from "./deployed_services.ts";
export * from "./service_settings.ts";
export { unknownServiceError } from "./unknown_service_error.ts";
