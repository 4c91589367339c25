import { FAILURE_MARK, headerOf, orElse, OUTAGE_HEADER, withoutHeaders } from "../../base/mod.ts";
import { type ResponseHead, withFailure } from "../proxy_protocol/mod.ts";

/** Removes Cell's marks from a 5xx, and puts a `failureMark` into the form that no gateway passes to a visitor. */
export function forGateway(head: ResponseHead): ResponseHead {
  const { status, headers } = head;
  if (status < 500) return head;
  const plain = { status, headers: withoutHeaders(headers, (name) => name === FAILURE_MARK || name === OUTAGE_HEADER) };
  const mark = headerOf(headers, FAILURE_MARK);
  return mark === undefined ? plain : withFailure(plain, orElse(() => decodeURIComponent(mark), mark));
}
