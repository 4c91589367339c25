/** The environment variable that makes a worker call `awaitTurn` before it runs its service's code. */
export const DELAYED_START_VARIABLE = "CELL_HELD";
