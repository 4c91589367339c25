import { CellError, CODES, outageOf, toCellError, withReason } from "../../base/mod.ts";
import { isOwnRefusal, isTransient, markTransient, maybeStarted, passedOn } from "../call_conventions/mod.ts";

/**
 * Converts a value that a handler has thrown to the error for the caller, without the stack. Only an `ownRefusal` keeps
 * the mark "not started".
 */
export function handlerError(thrown: unknown): CellError {
  try {
    const error = toCellError(thrown);
    if (isOwnRefusal(error)) return error;
    const { code, message, retryable, data } = error;
    const isWellFormed = CODES.includes(code) && typeof message === "string" && typeof retryable === "boolean";
    // Remove any "not started" mark: it came from a nested call, and this call did start.
    const told = maybeStarted(
      isWellFormed ? passedOn(error) : new CellError("UNKNOWN", String(message), { data, cause: error }),
    );
    return markTransient(withReason(told, outageOf(thrown)), isTransient(thrown));
  } catch {
    return new CellError("UNKNOWN", "an error was thrown whose properties cannot be read");
  }
}

/**
 * Like `handlerError`, for an event handler. The result's `retryable` decides whether the event is delivered again or
 * becomes a dead letter.
 */
export function deliveryError(thrown: unknown): CellError {
  const { code, message, data, cause } = handlerError(thrown);
  const retryable = isTransient(thrown);
  return new CellError(code, message, { retryable, data, cause });
}
