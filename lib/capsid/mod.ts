/**
 * The capsid: the sandbox of a deployed service, without a container image or a daemon.
 *
 * The settings of a service (`[cell.capsid]`) and the abilities of the machine give the plan of one instance. A `Confiner`
 * turns the plan and the worker's command into the command that the agent starts.
 */
export {
  CAPSID_DEFAULTS,
  type CapsidSettings,
  NETWORK_CHOICES,
  type NetworkChoice,
  parseCapsidSettings,
  type ResourceLimits,
  SANDBOX_CHOICES,
  type SandboxChoice,
} from "./capsid_settings.ts";
export type { Confiner, Launch, SandboxLevel, SandboxPlan, SandboxView } from "./sandbox_plan.ts";
export { landlockConfiner, landlockGaps, withSignalsScoped } from "./landlock_confiner.ts";
export { launchConfined } from "./landlock_launcher.ts";
export * from "./limits/mod.ts";
export { bubblewrapConfiner, tryBubblewrap } from "./bubblewrap.ts";
export { chooseSandbox, type ChosenSandbox, viewOf } from "./level_choice.ts";
export { localPathProblem, writtenPathProblem } from "./opened_paths.ts";
export { planSandbox } from "./plan_sandbox.ts";
export {
  makeOwnFolder,
  removeSandbox,
  removeSandboxesBut,
  type StoredSandbox,
  storedSandboxes,
  storeSandbox,
} from "./sandbox_store.ts";
