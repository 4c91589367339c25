/**
 * Stored with a release of a kept service in the place of its variables: the hash of its sealed settings. The agent opens them
 * for each worker that it starts.
 */
export const SEALED_VARIABLE = "CELL_SEALED";

/** Stored with a release of an `exactly-one` service: its worker runs only while the node has the lease. */
export const LEASED_VARIABLE = "CELL_LEASED";

/** Gives the worker of an `exactly-one` service a number that grows with each holder of the lease. */
export const FENCE_VARIABLE = "CELL_FENCE";

/**
 * Stored with a release of a kept service: the cluster's number and id of the release, "7 0123456789abcdef". The node's own
 * numbers only grow, so they differ from the cluster's after an undone release and after a take-over.
 */
export const KEPT_VARIABLE = "CELL_KEPT";
