import { amended, type CellError } from "../../base/mod.ts";

/** Returns a copy of the error with `data.started === false`, which guarantees that the call was not executed. */
export function notStarted(error: CellError): CellError {
  const { data, cause } = error;
  const fields = typeof data === "object" && data !== null ? data : {};
  return amended(error, { data: { ...fields, started: false }, cause });
}

const refusals = new WeakSet<CellError>();

/**
 * Marks an error with which a built-in service's handler refuses a call before any side effect. The caller receives it
 * as not started, and may retry.
 */
export function ownRefusal(error: CellError): CellError {
  const refusal = notStarted(error);
  refusals.add(refusal);
  return refusal;
}

/** Whether this error object came from `ownRefusal` in this process, and not from a nested call. */
export function isOwnRefusal(error: CellError): boolean {
  return refusals.has(error);
}

/**
 * Returns the error without `data.started`. Use it when one call's error is passed on to fail a different call, for
 * which the flag may be wrong.
 */
export function maybeStarted(error: CellError): CellError {
  const { data } = error;
  if (typeof data !== "object" || data === null || !("started" in data)) return error;
  const { started: _, ...rest } = data;
  return amended(error, { data: rest });
}
