/**
 * An error is transient if the same work may succeed seconds or minutes later. An event whose handler fails with a
 * transient error is retried; otherwise it becomes a dead letter. `retryable` cannot serve this purpose, because it
 * allows an immediate retry. That is wrong for a plain `Error`, for a stopped service, and for a call that has used up
 * its retries.
 */
import { CellError, type Code, unserved } from "../../base/mod.ts";

/** The codes of errors that a later retry does not fix. */
const LASTING: ReadonlySet<Code> = new Set(["INVALID_ARGUMENT", "PERMISSION_DENIED", "UNAUTHENTICATED"]);

const marks = new WeakMap<CellError, boolean>();

/** Notes whether an error is transient, and returns it. */
export function markTransient(error: CellError, isTransient: boolean): CellError {
  marks.set(error, isTransient);
  return error;
}

/**
 * Marks the error of a call that no instance has started as transient, unless its cause is permanent. The service may
 * be stopped, unreachable, starting or of another release. Unless the caller is at fault, the error also gets its reason.
 */
export function markUnserved(error: CellError, service: string): CellError {
  const isTooLarge = error.code === "RESOURCE_EXHAUSTED" && !error.retryable;
  if (!isTooLarge && error.code !== "INVALID_ARGUMENT" && error.code !== "CANCELLED") unserved(error, service);
  return LASTING.has(error.code) || isTooLarge ? error : markTransient(error, true);
}

/** Returns the value set by `markTransient`; undefined if the error was not marked. */
export function transientMark(error: CellError): boolean | undefined {
  return marks.get(error);
}

/**
 * Whether a later retry may succeed. An unmarked `CellError` is transient if it is retryable; any other thrown value is
 * always transient.
 */
export function isTransient(thrown: unknown): boolean {
  return !(thrown instanceof CellError) || (marks.get(thrown) ?? thrown.retryable === true);
}

/** Whether a received error counts as transient if its frame lacks the key `transient`. */
export function isTransientByDefault({ code, retryable }: CellError): boolean {
  return retryable || code === "UNKNOWN";
}
