/**
 * Restores a node from the cluster's backup. The commands import this file; `RestoredNode` is the agent's part.
 *
 * Finished archives and data folders stay in `restore-downloads/` of the home, so a second run goes on from there. Once the
 * files are in place, `../restore_record.ts` tells a second run to only start the agent and report.
 */
export { printAnswer, resultIn } from "../child_answer.ts";
export type { RestoreRequest } from "./backup_reader.ts";
export * from "../restore_plan.ts";
export { isFinishedByAgent, readRestoreRecord, restoreRecordFile } from "../restore_record.ts";
export { drillFolderOf } from "./host_folders.ts";
export {
  downloadRestore,
  forgetDownloads,
  type PlannedRestore,
  planRestore,
  restoreCluster,
} from "./restore_cluster.ts";
