/** Marks the 5xx that a worker makes in place of the site. The mark is a header, so it survives the private server. */
import { type ResponseHead, withFailure } from "../proxy_protocol/mod.ts";
import { headerOf, withoutHeaders } from "./request.ts";

const MARK = "cell-failure";
const REASON_LENGTH_MAX = 1000;

/** The name and value of the header that gives the reason for the gateway's log. */
export function failureMark(reason: string): [string, string] {
  return [MARK, Buffer.from(reason.slice(0, REASON_LENGTH_MAX)).toString("base64")];
}

/** Replaces a head's `failureMark` with the form that no gateway passes to a visitor. */
export function forGateway(head: ResponseHead): ResponseHead {
  const mark = head.status < 500 ? undefined : headerOf(head.headers, MARK);
  if (mark === undefined) return head;
  const headers = withoutHeaders(head.headers, (name) => name === MARK);
  return withFailure({ ...head, headers }, Buffer.from(mark, "base64").toString());
}
