/**
 * Deploys services on this node and reports their status.
 *
 * `LocalServices` bundles `state.db`, the supervisor and the roles (`local_roles.ts`), and runs the changes of one service
 * one after the other. `deploy_plan.ts` decides what a deploy comes to, and `deploy_release.ts` stores that plan and then
 * tells the supervisor. `deploy_changes.ts` compares a service before and after a deploy.
 * `repeat_release.ts` makes the releases of a rollback and of a change of secrets.
 * `service_status.ts` turns the core's views into the answers that callers of the agent see.
 */
export { type Code, previousOf, type ReleaseRequest } from "./deploy_plan.ts";
export { type ComparedManifest, comparedManifest, previewOf, type ServiceDescription } from "./deploy_changes.ts";
export { codeOf, deploy, previewDeploy, refuseTaken, retryBeforeRelease, staysStopped } from "./deploy_release.ts";
export { LocalRoles, restartWhenUp, type RolesOptions, runsOtherProgram } from "./local_roles.ts";
export { LocalServices } from "./local_services.ts";
export { changeSecrets, earlierRelease, historyOf, rollBack } from "./repeat_release.ts";
export type { SealedPort, SecretValues } from "./sealed_port.ts";
export { hasSingleRelease, singleInstanceError } from "./single_instance.ts";
export { waitForSecretsTrial } from "./trial_wait.ts";
export { healthOf, withError } from "./service_status.ts";
