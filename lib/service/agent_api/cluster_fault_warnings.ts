/** The phrase in the warning of a store member that reaches too few of the others. */
export const NO_MAJORITY = "no majority";
/** The start of a store member's warning that the cluster's clients use a different store. */
export const OWN_STORE = "this node has a store of its own";
