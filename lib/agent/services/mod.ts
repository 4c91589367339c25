/**
 * Deploys services on this node and reports their status.
 *
 * `LocalServices` bundles `state.db`, the supervisor and the roles (`local_roles.ts`), and serializes the changes of
 * each service. `deploy_plan.ts` plans a deploy, and `deploy_release.ts` stores the plan and then notifies the
 * supervisor. `deploy_changes.ts` compares a service before and after a deploy. `repeat_release.ts` creates the
 * releases for a rollback and for a change of secrets, and `protected_package.ts` the package of a rollback.
 * `service_status.ts` converts the core's views into the agent's
 * replies. `kept_assets.ts` keeps the hashed files of past releases for the tabs that are still open.
 */
export { assertCanaryRequest, type Code, previousOf, type ReleaseRequest } from "./deploy_plan.ts";
export { type ComparedManifest, comparedManifest, previewOf, type ServiceDescription } from "./deploy_changes.ts";
export {
  assertKeepsFiles,
  assertMayStart,
  codeOf,
  deploy,
  previewDeploy,
  refuseTaken,
  retryBeforeRelease,
  staysStopped,
} from "./deploy_release.ts";
export { LocalRoles, restartWhenUp, type RolesOptions, runsOtherProgram } from "./local_roles.ts";
export { LocalServices } from "./local_services.ts";
export type { ClusterSites } from "./local_sites.ts";
export { type ProtectedPackage, protectedPackage } from "./protected_package.ts";
export { changeSecrets, earlierRelease, historyOf, protectedRelease, rollBack } from "./repeat_release.ts";
export { type RequestVariables, UNREADABLE_NAME, variablesOfRequest } from "./request_variables.ts";
export type { SealedPort, SecretValues } from "./sealed_port.ts";
export { hasSingleRelease, singleInstanceError } from "./single_instance.ts";
export { waitForSecretsTrial } from "./trial_wait.ts";
export { serviceStatus, withError } from "./service_status.ts";
export { missingSecrets } from "./missing_secrets.ts";
export { hasPublicGateway } from "./public_gateway.ts";
export { forcedOverlapWarnings } from "./forced_overlap.ts";
export { idleSettingWarnings } from "./idle_settings.ts";
