/**
 * The capsid: the sandbox of a deployed service, without a daemon.
 *
 * **From settings to a command.** A service's settings (`[cell.capsid]`) and the machine's features determine a level
 * (the mechanism) and a view (the visible files): see `choose_sandbox.ts`. Together with an instance's files they form
 * a plan, which is plain data (`plan_sandbox.ts`). A `Confiner` turns the plan and the worker's command into the
 * command that the agent starts: `bubblewrap.ts`, or else `landlock_confiner.ts`. Both apply the same seccomp filter.
 * `limits/` bounds memory, CPU and processes at every level.
 *
 * **Two views.** A service sees only its own files, the system's (`system_files.ts`) and its interpreters
 * (`installed_programs.ts`), and has its own namespaces. A deploy writes these settings into every package. The owner's
 * stored package without them keeps the view for which it was built: the whole machine except the cell home, in the
 * machine's pid namespace (decision 0083).
 *
 * **Access to the home is an allowlist.** A sandbox gets only the few paths of the home that a worker needs, so a file
 * that a later version adds is hidden by default.
 *
 * **The agent does the tasks that the sandbox forbids**: it publishes the worker's lock and socket, and watches its
 * log. Each sandbox has a record in `run/` (`running_sandbox_records.ts`), so a restarted agent can find the worker
 * behind its launcher.
 *
 * **A deploy's trial start** loads npm packages under the same settings, in a separate sandbox (`trial_sandbox.ts`).
 *
 * **The worker of an image** is root in its sandbox, and confines the image itself (`lib/image/container`). The sandbox
 * has a network of its own (`outbound_network.ts`).
 *
 * **A lent service** is a stranger's code, and gets a stricter sandbox whatever its package says (`lent_sandbox.ts`). All
 * that is lent to one author shares its limits (`lent_limits.ts`).
 *
 * **Confined code**, which a limited person has deployed, always gets bubblewrap, no path of the machine, and a network
 * of its own that leads only to the internet (`confined_sandbox.ts`, `confined_network.ts`).
 *
 * **`cell exec`** enters a running sandbox, or has one of its own that shares only the IPC (`enter_sandbox.ts`).
 *
 * **Invariants.** A service's environment variables reach no process outside its sandbox. The paths of `read` and
 * `write` are checked before every start, since symlinks can change (`allowed_path_checks.ts`). A third party's package
 * cannot widen its sandbox.
 *
 * **Turned down.** An image for every service, which needs a build step. A user account for each service, which needs
 * root.
 */
export * from "./capsid_settings.ts";
export {
  type Confiner,
  hostFolderPlace,
  type HostPaths,
  type Launch,
  type SandboxPlan,
  type SandboxView,
  serviceOfPlan,
  workerNetwork,
} from "./sandbox_plan.ts";
export { landlockConfiner, landlockGaps } from "./landlock_confiner.ts";
export { FIRST_FILE } from "./landlock_launcher.ts";
export * from "./limits/mod.ts";
export { bubblewrapConfiner, SIZE_TRIAL, tryBubblewrap } from "./bubblewrap.ts";
export { canEnterSandboxes, enterSandbox, enterSandboxConfined, hasOwnBinary, shareIpc } from "./enter_sandbox.ts";
export {
  APPARMOR_FILE,
  appArmorProfile,
  copyBubblewrapCommand,
  OWN_BUBBLEWRAP,
  ownBubblewrapProfile,
} from "./apparmor_profile.ts";
export { deviceGap } from "./device_guard.ts";
export { confineTrial, TrialSandbox } from "./trial_sandbox.ts";
export { holdTrial, tryWorker } from "./try_worker.ts";
export {
  assertSandboxed,
  chooseSandbox,
  type ChosenSandbox,
  isUntrusted,
  SANDBOX_OPT_IN,
  viewOf,
} from "./choose_sandbox.ts";
export { localPathProblem, writtenPathProblem } from "./allowed_path_checks.ts";
export { canLauncherMount, mayLauncherMount, withMounts } from "./launcher_mounts.ts";
export * from "./confined_sandbox.ts";
export { runLauncher } from "./run_launcher.ts";
export * from "./lent_limits.ts";
export * from "./lent_sandbox.ts";
export { type InstalledPrograms, installedPrograms } from "./installed_programs.ts";
export { planSandbox } from "./plan_sandbox.ts";
export { renewResolverCopies, replacedFiles } from "./dns_resolver_files.ts";
export * from "./running_sandbox_records.ts";
export { discardTree, removeTree } from "./remove_tree.ts";
export {
  CONNECT_OUTBOUND,
  connectIfConfined,
  connectOutbound,
  exitWithOutbound,
  outboundHelper,
  outboundProblem,
} from "./outbound_network.ts";
export { systemFiles } from "./system_files.ts";
export { installCommand, ownDistributions, systemProgram } from "./system_programs.ts";
export { followPath, homePlaces, homeProblem, isWithin, resolvedPath } from "./allowed_path_checks.ts";
export * from "./host_path_rules.ts";
export * from "./container_subnet.ts";
