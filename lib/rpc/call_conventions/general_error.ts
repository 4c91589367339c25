/**
 * An error that its author did not plan may quote a secret, a query or a path. So a visitor, a stranger and another
 * cluster get a general one, whose id finds the real one in the log.
 */
import { CellError, hasReason } from "../../base/mod.ts";

/** Whether a method has thrown something other than a `CellError`, or has returned what its types do not allow. */
export function isUnplanned(error: CellError): boolean {
  return error.code === "UNKNOWN" || hasReason(error, "wrong-result");
}

/** The error with a message that names only the request's id, which `cell logs --request` takes. */
export function generalError({ code, retryable }: CellError, requestId: string): CellError {
  const message = `the call failed. The service's log has the reason under the request id ${requestId}`;
  return new CellError(code, message, { retryable, data: { request: requestId } });
}
