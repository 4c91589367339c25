import { type CellError, notStartedError } from "../../base/mod.ts";

/** The cause of every error from `dialTimeoutError`. */
const TIMED_OUT = new Error("the dial has timed out");

/** Returns the error of a dial that has timed out. The peer may be gone, or farther away than the timeout allows. */
export function dialTimeoutError(message: string): CellError {
  return notStartedError("UNAVAILABLE", message, { cause: TIMED_OUT });
}

/** Whether `error` comes from `dialTimeoutError`. */
export function isDialTimeout(error: unknown): boolean {
  return error instanceof Error && error.cause === TIMED_OUT;
}
