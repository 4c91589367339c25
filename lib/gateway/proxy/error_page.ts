import { STATUS_CODES } from "node:http";

const bodies = new WeakMap<Response, string | Uint8Array>();

/** Returns a plain-text response with the status and its reason phrase, and then the `advice` for the client. */
export function statusResponse(status: number, headers: Record<string, string> = {}, advice?: string): Response {
  const own = { "Content-Type": "text/plain; charset=utf-8", "Cache-Control": "no-store", ...headers };
  return errorPage(`${status} ${STATUS_CODES[status]}${advice ? `: ${advice}` : ""}\n`, { status, headers: own });
}

/** Returns a page of Cell's own, to which `withIdOnPage` may add. */
export function errorPage(body: string | Uint8Array, init: ResponseInit): Response {
  const response = new Response(body, init);
  bodies.set(response, body);
  return response;
}

/**
 * Appends the request's id to a page of Cell's own, if a browser shows it. Other clients can read the header, and may
 * compare the body.
 */
export function withIdOnPage(response: Response, request: Request, id: string): Response {
  const body = bodies.get(response);
  if (body === undefined || !request.headers.get("accept")?.includes("text/html")) return response;
  const { status, headers } = response;
  headers.delete("content-length");
  const isHtml = headers.get("content-type")?.startsWith("text/html");
  const note = isHtml ? `<p id="cell-request-id">Request ID: ${id}</p>` : `Request ID: ${id}`;
  return new Response(Buffer.concat([Buffer.from(body), Buffer.from(`\n${note}\n`)]), { status, headers });
}
