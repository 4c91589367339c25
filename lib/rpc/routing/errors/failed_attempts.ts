import { amended, type CellError, certainlyNotStarted } from "../../../base/mod.ts";

/** The maximum number of instances that an error lists. */
const NAMED_MAX = 8;

/** An instance that did not take a call, and why. */
export interface FailedAttempt {
  readonly instance: string;
  readonly error: CellError;
}

/**
 * Adds the tried instances to the error of a call that no instance accepted: one line each, and `data.tried`. The error
 * is unchanged if it came from a handler, or if only one instance was tried.
 */
export function withFailedAttempts(error: CellError, failedAttempts: readonly FailedAttempt[]): CellError {
  const last = new Map(failedAttempts.map(({ instance, error }) => [instance, error]));
  if (last.size < 2 || !certainlyNotStarted(error) || "tried" in (error.data as object)) return error;
  const tried = [...last].slice(0, NAMED_MAX).map(([instance, { code, message }]) => ({ instance, code, message }));
  const lines = tried.map(({ instance, code, message }) => `\n  tried ${instance}: ${code}: ${message}`);
  if (last.size > NAMED_MAX) lines.push(`\n  and ${last.size - NAMED_MAX} more`);
  return amended(error, {
    message: error.message + lines.join(""),
    data: { ...error.data as object, tried },
    cause: error.cause,
  });
}
