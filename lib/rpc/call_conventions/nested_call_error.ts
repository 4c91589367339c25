import { amended, type CellError } from "../../base/mod.ts";

/** For each error of an outgoing call: whether that call was already retried. */
const nested = new WeakMap<CellError, boolean>();

/** Marks the error of a call that this process has made, in case a handler passes it on. */
export function markNested(error: CellError, wasRetried: boolean): CellError {
  nested.set(error, wasRetried);
  return error;
}

/**
 * Cleans a nested call's error that a handler rethrows. It drops `retryAfterMs`, which concerns the other service. It
 * also makes an already retried error non-retryable, or each tier would multiply the attempts of the next.
 */
export function passedOn(error: CellError): CellError {
  const wasRetried = nested.get(error);
  const { retryable, data } = error;
  const asksForRest = typeof data === "object" && data !== null && "retryAfterMs" in data;
  if (wasRetried === undefined || !(wasRetried || asksForRest)) return error;
  const own = asksForRest ? Object.fromEntries(Object.entries(data).filter(([name]) => name !== "retryAfterMs")) : data;
  return amended(error, { retryable: retryable && !wasRetried, data: own });
}
