/**
 * The diagnostics of `cell doctor`. They need no agent, so they also work on a machine on which none can start.
 *
 * Each `*_check.ts` answers one question about a new machine: can a home be created, do sockets work, are there enough
 * file descriptors? A check undoes everything that it changes, never throws, and gives advice when it fails. It fails
 * only if a service could not work, and warns if it is uncertain. `examine_machine.ts` runs the checks in order.
 */
export { type CheckResult, type Checks, type CheckStatus, ok, warn } from "./check.ts";
export { examineMachine } from "./examine_machine.ts";
export { runTrialService } from "./trial_service.ts";
