/** The phrase in the warning of a store member that reaches too few of the others. */
export const NO_MAJORITY = "no majority";
/** The start of a store member's warning that the cluster's clients use a different store. */
export const OWN_STORE = "this node has a store of its own";
/** The phrase in the warning that two processes run as the same node. */
export const COPIED_KEY = "its key was copied";
/** The start of the warning that too few copies of a service's data are in sync. */
export const WRITES_FAIL = "writes fail,";

/** Whether a node's warning is about the cluster instead of the node itself, so that a reboot would not help. */
export function isClusterFault(warning: string): boolean {
  return [NO_MAJORITY, OWN_STORE, COPIED_KEY, WRITES_FAIL].some((words) => warning.includes(`: ${words}`));
}
