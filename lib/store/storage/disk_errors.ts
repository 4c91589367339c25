import { CellError, isDiskFull } from "../../base/mod.ts";

/** The error for something that the disk refused: RESOURCE_EXHAUSTED if it is full, else UNAVAILABLE. */
export function refusedByDisk(attempt: string, error: unknown): CellError {
  if (error instanceof CellError) return error;
  const isFull = isDiskFull(error);
  const advice =
    "The member tries again by itself. If the disk stays broken, give the member an empty one: it gets the " +
    "store from the other members.";
  const why = isFull
    ? "the disk is full. Make room on it: the member goes on by itself."
    : `${(error as Error).message}. ${advice}`;
  return new CellError(isFull ? "RESOURCE_EXHAUSTED" : "UNAVAILABLE", `${attempt}: ${why}`, { cause: error });
}

/**
 * The error for a file that does not hold what was written to it. `place` names the file, and where in it. What to do depends
 * on the other members, of which only the caller knows.
 */
export function damaged(place: string, found: string): CellError {
  return new CellError("DATA_LOSS", `reading ${place}: ${found}. Nothing was changed.`);
}
