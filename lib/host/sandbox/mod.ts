/**
 * The capsid: the sandbox of a deployed service, without a container image or a daemon.
 *
 * **From settings to a command.** The settings of a service (`[cell.capsid]`) and the abilities of the machine give a level
 * and a view (`choose_sandbox.ts`). With the files of one instance they give a plan, which is plain data (`plan_sandbox.ts`). A
 * `Confiner` turns the plan and the worker's command into the command that the agent starts: `bubblewrap.ts`, else
 * `landlock_confiner.ts`. Both apply the same seccomp filter. `limits/` bounds memory, CPU and processes at every level.
 *
 * **Two views.** A service with settings, or from elsewhere, sees only its own files and has namespaces of its own. The
 * owner's service without settings sees the machine without the cell home, and keeps the machine's pids (decision 0083).
 *
 * **The home is listed, never masked.** A sandbox gets the few paths of the home that a worker needs. A file that a later
 * version adds is hidden without anybody thinking of it.
 *
 * **The agent does for a worker what it may not**: it names its lock and socket (decision 0084), and watches its log (0085).
 * Each sandbox has a record in `run/` (`running_sandbox_records.ts`), so a later agent finds the worker behind its launcher.
 *
 * **A deploy's trial start** loads npm packages under the same settings, in a sandbox of its own (`trial_sandbox.ts`).
 *
 * **Invariants.** The variables of a service reach no process outside of its sandbox. The paths of `read` and `write` are
 * checked before every start, since links change (`allowed_path_checks.ts`). A package from elsewhere cannot widen its sandbox.
 *
 * **Turned down.** Container images, which need a daemon and a build step. A user for each service, which needs root.
 */
export {
  CAPSID_DEFAULTS,
  type CapsidSettings,
  NETWORK_CHOICES,
  parseCapsidSettings,
  type ResourceLimits,
  SANDBOX_CHOICES,
} from "./capsid_settings.ts";
export type { Confiner, Launch, SandboxPlan, SandboxView } from "./sandbox_plan.ts";
export { landlockConfiner, landlockGaps } from "./landlock_confiner.ts";
export { launchConfined } from "./landlock_launcher.ts";
export * from "./limits/mod.ts";
export { bubblewrapConfiner, SIZE_TRIAL, tryBubblewrap } from "./bubblewrap.ts";
export { deviceGap } from "./device_guard.ts";
export { TrialSandbox } from "./trial_sandbox.ts";
export { chooseSandbox, type ChosenSandbox, isUntrusted, SANDBOX_OPT_IN, viewOf } from "./choose_sandbox.ts";
export { localPathProblem, writtenPathProblem } from "./allowed_path_checks.ts";
export { linkPackageAliases } from "./package_path_symlinks.ts";
export { planSandbox } from "./plan_sandbox.ts";
export { renewResolverCopies, replacedFiles } from "./dns_resolver_files.ts";
export {
  makeOwnFolder,
  removeSandbox,
  removeSandboxesBut,
  removeSandboxFiles,
  SANDBOXES_FOLDER,
  storedPlansOf,
  type StoredSandbox,
  storedSandboxes,
  storeSandbox,
} from "./running_sandbox_records.ts";
export { homePlaces, resolvedPath } from "./allowed_path_checks.ts";
