import { promisify } from "node:util";
import { gzip } from "node:zlib";
import { KIB } from "../../base/mod.ts";
import { GZIP_BYTES_MIN, takesGzip } from "../proxy/mod.ts";

/**
 * The largest response that is compressed synchronously, which takes about a millisecond. Larger ones use the thread
 * pool.
 */
const INLINE_BYTES_MAX = 64 * KIB;
const STREAM_TYPE = /^(?:text\/event-stream|application\/x-ndjson)/;
const TEXT_TYPE = /^text\/|json|javascript|svg|openmetrics/;

const gzipInPool = promisify(gzip);

/** An answer with `body`, compressed if it is long and the client takes gzip. */
export function responseOf(
  request: Request,
  body: string | Uint8Array<ArrayBuffer>,
  init: { status?: number; headers: Headers | Record<string, string> },
): Response | Promise<Response> {
  if (body.length < GZIP_BYTES_MIN) return new Response(body, init);
  const headers = new Headers(init.headers);
  headers.append("Vary", "Accept-Encoding");
  if (!takesGzip(request.headers)) return new Response(body, { ...init, headers });
  headers.set("Content-Encoding", "gzip");
  headers.delete("Content-Length");
  const respond = (bytes: Uint8Array<ArrayBuffer>): Response => new Response(bytes, { ...init, headers });
  return body.length <= INLINE_BYTES_MAX ? respond(Bun.gzipSync(body)) : gzipInPool(body).then(respond);
}

/** Compresses a route's response if it is complete text. A stream is left unchanged, and gets no idle timeout. */
export async function finishRoute(
  request: Request,
  server: Bun.Server<unknown>,
  answer: Response | Promise<Response>,
): Promise<Response> {
  const response = await answer;
  const { status, headers, body } = response;
  const type = headers.get("content-type") ?? "";
  if (STREAM_TYPE.test(type)) server.timeout(request, 0);
  else if (body !== null && TEXT_TYPE.test(type) && !headers.has("content-encoding")) {
    return await responseOf(request, new Uint8Array(await response.arrayBuffer()), { status, headers });
  }
  return response;
}
