import { CellError, isDiskFull } from "../../base/mod.ts";

/** Converts a disk error: RESOURCE_EXHAUSTED if the disk is full, otherwise UNAVAILABLE. */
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
 * Returns the DATA_LOSS error for a corrupt file. `place` names the file and the position. The caller adds advice,
 * which depends on the other members.
 */
export function damaged(place: string, found: string): CellError {
  return new CellError("DATA_LOSS", `reading ${place}: ${found}. Nothing was changed.`);
}
