/**
 * `cell doctor`.
 *
 * **Checks** (`checks/`). One file per question that a new machine raises: can a home be made here, do sockets work,
 * are there enough file descriptors? A check puts back everything that it changes, never throws, and says what to do
 * when it fails. A check that can only guess warns. A check fails only if a service could not work.
 */
export { type Check, type Finding, type FindingStatus, ok, warn } from "./finding.ts";
export { examineMachine } from "./examine_machine.ts";
