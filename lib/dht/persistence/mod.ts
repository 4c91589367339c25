/**
 * The files that a node keeps between runs. `InstanceFiles` locks one set of files for each instance of the role.
 * `routing_table_file.ts` saves the node's port, ids and nearest nodes. `rate_limiter_state_file.ts` carries the rate limiter
 * over from one command's temporary node to the next.
 */
export { InstanceFiles } from "./per_instance_state_files.ts";
export { restoreQueryRate, saveQueryRate } from "./rate_limiter_state_file.ts";
export { readSavedTable, saveTable } from "./routing_table_file.ts";
