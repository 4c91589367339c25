/**
 * The node that writes the cluster's backup. `BackupWriter` compares a stamp of the home every few seconds. After a change,
 * a child archives the parts, and uploads those whose content differs from the newest state. So a quiet day writes nothing.
 */
export { ownBackupKeys, type Survey, surveyCluster } from "./survey.ts";
export type { SurveyedNode } from "./surveyed_node.ts";
export { serveUpload } from "./upload_process.ts";
export { coverageOf, Writing, type WritingNode, type Written } from "./writing.ts";
