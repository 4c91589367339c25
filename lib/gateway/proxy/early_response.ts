/**
 * Delivers a response that a service completes before the end of an upload, such as 401 or 413.
 *
 * In HTTP/2 the runtime resets the stream together with the end of such a response. RFC 9113 (8.1) allows that, but
 * curl 7 then drops the response. So the client first gets a moment to finish its upload. If it needs longer, the
 * response stays open for another moment, in which the client can read it.
 */
import { MS } from "../../base/mod.ts";
import type { RequestUpload } from "./request_upload.ts";

/** How long the start of a response, and then its end, wait for the end of the upload. */
const LINGER_MS_MAX = 500 * MS;

/** Returns the response to send. `response` must have its whole body in memory. */
export async function afterUpload(response: Response, upload: RequestUpload): Promise<Response> {
  await upload.discard(LINGER_MS_MAX);
  // The runtime sends the headers only with the first byte, so a response without a body cannot stay open.
  if (upload.isComplete || response.body === null) return response;
  const { status, headers } = response;
  const bytes = await response.bytes();
  const body = new ReadableStream({
    start: (controller) => controller.enqueue(bytes),
    pull: (controller) => upload.discard(LINGER_MS_MAX).then(() => controller.close()),
  }, { highWaterMark: 0 });
  return new Response(body, { status, headers });
}
