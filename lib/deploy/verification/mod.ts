/**
 * The look with which a deploy ends: it asks the nodes for crashes and for data outside of volumes, and warns of them.
 * `execute` fails a deploy whose service keeps crashing.
 *
 * A healthy deploy makes one call to each node. It waits only for a new program without a port,
 * and for a process that has already crashed once.
 */
export { HeldResults } from "./held_results.ts";
export { LOOK_CODES, lookAtDeploy } from "./look_at_deploy.ts";
export { askLooks, type Looked, lookedOf } from "./node_looks.ts";
export { discardedFiles, replacesContainer } from "./unsaved_data.ts";
