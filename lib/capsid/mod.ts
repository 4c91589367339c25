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
  type ResourceLimits,
  SANDBOX_CHOICES,
  type SandboxChoice,
} from "./capsid_settings.ts";
export type { Confiner, Launch, SandboxLevel, SandboxPlan, SandboxView } from "./sandbox_plan.ts";
export { landlockConfiner, landlockGaps, withSignalsScoped } from "./landlock_confiner.ts";
export { launchConfined } from "./landlock_launcher.ts";
export {
  type Controller,
  type Delegation,
  delegationOf,
  type Keeper,
  type Keepers,
  keepersOf,
  Limiter,
  type Obstacle,
} from "./limits/mod.ts";
