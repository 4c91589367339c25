import {
  amended,
  type CellError,
  certainlyNotStarted,
  outageOf,
  withoutQuotedDetails,
  withReason,
} from "../../base/mod.ts";
import { generalError, isUnplanned, notStarted } from "../call_conventions/mod.ts";

/** Whether a caller outside the cluster gets only `generalError`. An outage names nodes, and may quote a service's log. */
export function isForOwnerOnly(error: CellError): boolean {
  return isUnplanned(error) || outageOf(error) !== undefined;
}

/** A request id for a call that has come through no gateway. */
export function newRequestId(): string {
  return crypto.getRandomValues(new Uint8Array(8)).toHex();
}

/** Converts a handler's error for a caller of another cluster or of the open network. */
export function outsiderError(error: CellError, requestId: string): CellError {
  if (!isForOwnerOnly(error)) return amended(error, { message: withoutQuotedDetails(error.message, () => false) });
  const general = withReason(generalError(error, requestId), outageOf(error) && { kind: "unserved" });
  return certainlyNotStarted(error) ? notStarted(general) : general;
}
