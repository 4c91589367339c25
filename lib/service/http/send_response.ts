import { estimateShallowMemoryUsageOf } from "bun:jsc";
import { isUtf8 } from "node:buffer";
import type { RequestHead } from "../proxy_protocol/mod.ts";
import { headerOf, HOP_BY_HOP } from "../../base/mod.ts";
import { filePart } from "./byte_range.ts";
import { NO_BYTES, type Reply } from "./reply.ts";

const EMPTY_RESPONSE_BYTES = estimateShallowMemoryUsageOf(new Response());
/** Matches the line in `Bun.inspect(response)` that shows a file or blob body. */
const STORED_BODY = /\n {2}(FileRef|Blob) [^]*/;

/**
 * Sends a `Response` as `Bun.serve` would. Returns undefined if it was sent synchronously. Throws or rejects if the
 * body cannot be read; `reply.status` is then set if the head was sent.
 *
 * No property of a response distinguishes a stream from bytes or a file. Its size in memory identifies a string or
 * bytes, the common case. The others need `Bun.inspect`, which takes ten times as long.
 */
export function sendResponse(request: RequestHead, response: Response, reply: Reply): Promise<void> | undefined {
  const isInMemory = estimateShallowMemoryUsageOf(response) > EMPTY_RESPONSE_BYTES && response.url === "" &&
    response.statusText === "";
  const headers = headersOf(response);
  if (!isInMemory) return sendAnyBody(request, response, headers, reply);
  return void sendBytes(request, response.status, headers, Bun.peek(response.bytes()) as Uint8Array, reply);
}

async function sendAnyBody(request: RequestHead, response: Response, headers: string[], reply: Reply): Promise<void> {
  const { status } = response;
  // Middleware wraps a body as `new Response(old.body, old)`. Cloning turns such a stream back into its bytes or file.
  const copy = response.clone();
  const stored = STORED_BODY.exec(Bun.inspect(copy));
  if (stored?.[1] === "FileRef") {
    const offset = Number(/\n {4}offset: (\d+)/.exec(stored[0])?.[1] ?? 0);
    return await sendFile(request, status, headers, await copy.blob() as unknown as Bun.BunFile, offset, reply);
  }
  const length = response.headers.get("content-length");
  if (stored !== null || copy.body === null) {
    const bytes = await copy.bytes();
    const statesLength = request.method === "HEAD" && bytes.length === 0 && length !== null;
    if (statesLength) return reply.send(status, [...headers, "content-length", length]);
    return sendBytes(request, status, headers, bytes, reply);
  }
  copy.body.cancel().catch(() => {});
  // Omit the length of an encoded body: `fetch` decompresses a body but keeps the compressed Content-Length.
  if (length !== null && !response.headers.has("content-encoding")) headers.push("content-length", length);
  await sendStream(request, status, headers, response.body!, reply);
}

function sendBytes({ method }: RequestHead, status: number, headers: string[], bytes: Uint8Array, reply: Reply): void {
  if (!hasBody(status)) return reply.send(status, headers);
  if (bytes.length > 0 && headerOf(headers, "content-type") === undefined) {
    headers.push("content-type", isUtf8(bytes) ? "text/plain;charset=utf-8" : "application/octet-stream");
  }
  headers.push("content-length", `${bytes.length}`);
  reply.send(status, headers, method === "HEAD" ? NO_BYTES : bytes);
}

/** Sends a file as the body. If `file` is a slice, `offset` is its position in the whole file. */
async function sendFile(
  request: RequestHead,
  status: number,
  headers: string[],
  file: Bun.BunFile,
  offset: number,
  reply: Reply,
): Promise<void> {
  const stats = await file.stat();
  if (stats.isDirectory()) throw new Error(`the body of the response is a folder: ${file.name}`);
  if (headerOf(headers, "content-type") === undefined) headers.push("content-type", file.type);
  if (!stats.isFile()) return await sendStream(request, status, headers, file.stream(), reply);
  const size = Math.max(0, Math.min(file.size, stats.size - offset));
  const isOpen = status === 200 && headerOf(headers, "content-range") === undefined;
  const part = filePart(isOpen && size === stats.size ? headerOf(request.headers, "range") : undefined, size);
  headers.push(...part.headers);
  if (part.status !== 200) {
    status = part.status;
    if (headerOf(headers, "accept-ranges") === undefined) headers.push("accept-ranges", "bytes");
  } else if (isOpen && size > 0 && size < stats.size) {
    status = 206;
    headers.push("content-range", `bytes ${offset}-${offset + size - 1}/*`);
  }
  await sendStream(request, status, headers, file.slice(part.start, part.end).stream(), reply);
}

async function sendStream(
  { method }: RequestHead,
  status: number,
  headers: string[],
  stream: ReadableStream<Uint8Array | ArrayBuffer | string>,
  reply: Reply,
): Promise<void> {
  const reader = stream.getReader();
  const cancel = () => void reader.cancel().catch(() => {});
  const { onCancel } = reply;
  reply.onCancel = () => {
    onCancel?.();
    cancel();
  };
  if (method === "HEAD" || !hasBody(status) || reply.isOver) {
    reply.send(status, headers);
    return cancel();
  }
  reply.start({ status, headers });
  reply.write(NO_BYTES, false);
  for (let read = await reader.read(); !read.done; read = await reader.read()) {
    const { value } = read;
    // A copy, because a source may fill the same buffer again.
    reply.write(Buffer.from((value instanceof ArrayBuffer ? new Uint8Array(value) : value) as Uint8Array), false);
    if (reply.isFull) await reply.drained();
  }
  reply.write(NO_BYTES, true);
}

/** Returns a response's headers without Content-Length and the hop-by-hop ones. */
function headersOf(response: Response): string[] {
  const headers: string[] = [];
  response.headers.forEach((value, name) => {
    if (name !== "content-length" && !HOP_BY_HOP.has(name)) headers.push(name, value);
  });
  return headers;
}

function hasBody(status: number): boolean {
  return status !== 204 && status !== 205 && status !== 304;
}
