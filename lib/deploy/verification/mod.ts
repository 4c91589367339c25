/**
 * Verifies a deploy at its end: asks the nodes for crashes and for data outside of volumes, and warns of them.
 * `execute` fails a deploy whose service keeps crashing.
 *
 * A healthy deploy makes one call to each node. It waits only for a new program without a port,
 * and for a process that has already crashed once.
 */
export { HeldResults } from "./held_results.ts";
export { VERIFICATION_CODES, verifyDeploy } from "./verify_deploy.ts";
export { askReports } from "./node_reports.ts";
export { discardedFiles, replacesContainer } from "./unsaved_data.ts";
