import { CellError } from "../../base/mod.ts";

/** The same error, with the certainty that nothing was executed. */
export function notStarted(error: CellError): CellError {
  const { code, message, retryable, data, cause } = error;
  const fields = typeof data === "object" && data !== null ? data : {};
  return new CellError(code, message, { retryable, data: { ...fields, started: false }, cause });
}

const refusals = new WeakSet<CellError>();

/** Marks the error of a role's handler that has done nothing, so that the caller gets it as not started and may retry. */
export function ownRefusal(error: CellError): CellError {
  const refusal = notStarted(error);
  refusals.add(refusal);
  return refusal;
}

/** Whether this very error came from `ownRefusal`. One that a nested call has brought back is another object. */
export function isOwnRefusal(error: CellError): boolean {
  return refusals.has(error);
}

/** The same error without a claim that nothing was executed: it is about something else than the call that it ends. */
export function maybeStarted(error: CellError): CellError {
  const { code, message, retryable, data } = error;
  if (typeof data !== "object" || data === null || !("started" in data)) return error;
  const { started: _, ...rest } = data;
  return new CellError(code, message, { retryable, data: rest, cause: error });
}
