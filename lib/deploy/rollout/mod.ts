/** Follows a change until it settles. Also rolls back and removes one service. */
export { decommissionRole } from "./decommission_role.ts";
export { followProgress } from "./follow_progress.ts";
export { followRollout, settleKept, settleRelease, settleSideRelease } from "./follow_rollout.ts";
export { findService, isOwn, ownAnswer, requireService } from "./own_service.ts";
export { attribute, authorOf, checkoutOf } from "./release_author.ts";
export { hasBackupKey, lateNodes, losesBackupKey, removeFromNode, removeKept } from "./remove_kept.ts";
export { confirmIfHarmful, type ConfirmRollback, rollbackHarms, runConsequences } from "./confirm_rollback.ts";
export { undoRelease } from "./undo_release.ts";
export { beginRollback } from "./roll_back_service.ts";
export {
  answeringNodes,
  arrivalText,
  nodeReasonText,
  nodesIn,
  onNodesText,
  progressCountText,
  upText,
} from "./status_text.ts";
export { settleStoreMembers } from "./store_members.ts";
export { gitOutput } from "./git_output.ts";
