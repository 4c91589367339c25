/** Tells a worker, in its environment, to call `awaitTurn` before it runs the code of its service. */
export const DELAYED_START_VARIABLE = "CELL_HELD";
