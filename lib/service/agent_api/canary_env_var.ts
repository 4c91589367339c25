/**
 * Tells a worker, in its environment, the share of calls that its release gets while it is a canary, then the numbers of
 * the releases that it replaces: "0.05 3". It is stored with the
 * release's own variables, so it outlives the agent without a new table, and the next release does not inherit it.
 */
export const CANARY_VARIABLE = "CELL_CANARY";
