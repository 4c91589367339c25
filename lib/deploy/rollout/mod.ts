/** Follows a change until it settles, on one node or in the cluster. Also rolls back and removes one service. */
export { decommissionRole } from "./decommission_role.ts";
export { followProgress, followRelease, othersBeside, progressText } from "./follow_progress.ts";
export { followRollout, settleKept, settleRelease, settleSideRelease } from "./follow_rollout.ts";
export { requireReleases, settleOnNode } from "./node_release.ts";
export { attribute, authorOf } from "./release_author.ts";
export { hasBackupKey, lateNodes, losesBackupKey, removeFromNode, removeKept } from "./remove_kept.ts";
export { confirmIfHarmful, type ConfirmRollback } from "./confirm_rollback.ts";
export { undoRelease } from "./undo_release.ts";
export { beginRollback, type ReleaseHistory, releaseHistory } from "./roll_back_service.ts";
export {
  answeringNodes,
  arrivalText,
  nodeReasonText,
  nodesIn,
  onNodesText,
  progressCountText,
  takeoverText,
  upText,
} from "./status_text.ts";
export { settleStoreMembers } from "./store_members.ts";
export { gitOutput } from "./git_output.ts";
