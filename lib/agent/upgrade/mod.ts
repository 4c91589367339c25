/**
 * The upgrade of one node. The agent receives a binary (`upgrade_service.ts`), and starts a _guard_: a process of the
 * old binary, in its own session (`guard.ts`). The guard swaps the files, has the agent execute the new one, restarts
 * the workers and checks the node's health. If a step fails, it rolls the node back.
 *
 * Rejected: letting the command or the new agent do the rollback, because the broken agent is the command's only route
 * to a node behind NAT. Also rejected: restoring a whole backup, which would lose what users have written since.
 */
export { type Build, checkBuild } from "./builds.ts";
export { agentBinary, beginAttempt, failingBefore, putBack, switchOver, upgradeNode } from "./guard.ts";
export { agentPid } from "./node_health.ts";
export { assertSpace, explainedIfFull, isReplaceable, keepPrevious, lockUpgrade, stagedPath } from "./upgrade_files.ts";
export { UpgradeService } from "./upgrade_service.ts";
export { blockingFindings, lacksCopies, lacksNodes } from "./health_rules.ts";
export { isUpgrading } from "./upgrade_files.ts";
