/** The words by which a member of the store says that it reaches too few of the others. */
export const NO_MAJORITY = "no majority";
/** How a member begins its warning if the cluster's clients use another store than its own. */
export const OWN_STORE = "this node has a store of its own";
/** The words by which a node says that two processes run as one node. */
export const COPIED_KEY = "its key was copied";

/** Whether a node's warning means that the cluster is not healthy. The node itself is: a reboot of it mends nothing. */
export function isClusterFault(warning: string): boolean {
  return [NO_MAJORITY, OWN_STORE, COPIED_KEY].some((words) => warning.includes(`: ${words}`));
}
