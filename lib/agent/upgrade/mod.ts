/**
 * The upgrade of one node. The agent receives a binary (`upgrade_service.ts`), and starts a _guard_: a process of the old
 * binary, in a session of its own (`guard.ts`). The guard swaps the files, has the agent execute the new one, restarts the
 * workers and checks the node's health. If a step fails, it puts the node back.
 *
 * Turned down: letting the command or the new agent put the node back. A broken agent is the command's only way to a node
 * behind NAT. Also turned down: restoring a whole backup, which would lose what users have written since.
 */
export { type Build, checkBuild } from "./builds.ts";
export { agentBinary, beginAttempt, failingBefore, putBack, switchOver, upgradeNode } from "./guard.ts";
export { agentPid } from "./node_health.ts";
export {
  assertSpace,
  explainedIfFull,
  hashOf,
  isReplaceable,
  keepPrevious,
  lockUpgrade,
  stagedPath,
} from "./upgrade_files.ts";
export { UpgradeService } from "./upgrade_service.ts";
export { lacksCopies, newProblems } from "./health_rules.ts";
