/**
 * An error is transient if the same work may succeed seconds or minutes later. That decides between the retry of an event and its
 * dead letter. `retryable` cannot: it allows a call to be repeated at once, which is wrong for a plain `Error`, for a stopped
 * service, and for a call that has used its retries.
 */
import { CellError, type Code } from "../../base/mod.ts";

/** Refusals that waiting does not cure. */
const LASTING: ReadonlySet<Code> = new Set(["INVALID_ARGUMENT", "PERMISSION_DENIED", "UNAUTHENTICATED"]);

const marks = new WeakMap<CellError, boolean>();

/** Notes whether an error is transient, and returns it. */
export function markTransient(error: CellError, isTransient: boolean): CellError {
  marks.set(error, isTransient);
  return error;
}

/** Marks the error of a call that no instance has started: its service is stopped, away, starting or of another release. */
export function markUnserved(error: CellError): CellError {
  const isTooLarge = error.code === "RESOURCE_EXHAUSTED" && !error.retryable;
  return LASTING.has(error.code) || isTooLarge ? error : markTransient(error, true);
}

/** Undefined for an error that was not marked. */
export function transientMark(error: CellError): boolean | undefined {
  return marks.get(error);
}

/** A `CellError` that user code has made is transient if it is retryable. Anything else that it throws is. */
export function isTransient(thrown: unknown): boolean {
  return !(thrown instanceof CellError) || (marks.get(thrown) ?? thrown.retryable === true);
}

/** The meaning of an error frame without the key `transient`. */
export function isTransientByDefault({ code, retryable }: CellError): boolean {
  return retryable || code === "UNKNOWN";
}
