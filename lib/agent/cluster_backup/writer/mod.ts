/**
 * The node that writes the cluster's backup. `BackupWriter` compares a stamp of the home every few seconds. After a change,
 * a child archives the parts, and uploads those whose content differs from the newest state. So a quiet day writes nothing.
 */
export { fetchMissingPackages, ownBackupKeys, type Survey, surveyCluster, type SurveyedNode } from "./survey.ts";
export { serveUpload } from "./upload_process.ts";
export { BackupWriter } from "./writer.ts";
