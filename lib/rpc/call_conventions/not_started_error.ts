import { CellError } from "../../base/mod.ts";

/** Returns a copy of the error with `data.started === false`, which guarantees that the call was not executed. */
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

/** Whether this error object came from `ownRefusal` in this process, and not from a nested call. */
export function isOwnRefusal(error: CellError): boolean {
  return refusals.has(error);
}

/** Returns the error without `data.started`, for an error that comes from another call than the one that it ends. */
export function maybeStarted(error: CellError): CellError {
  const { code, message, retryable, data } = error;
  if (typeof data !== "object" || data === null || !("started" in data)) return error;
  const { started: _, ...rest } = data;
  return new CellError(code, message, { retryable, data: rest, cause: error });
}
