/**
 * The diagnostics of `cell doctor`.
 *
 * **Checks** (`checks/`). Each file answers one question about a new machine: can a home be created, do sockets work,
 * are there enough file descriptors? A check undoes everything that it changes, never throws, and gives advice when it
 * fails. It fails only if a service could not work, and warns if it is uncertain.
 */
export { type Check, type Finding, type FindingStatus, ok, warn } from "./finding.ts";
export { examineMachine } from "./examine_machine.ts";
