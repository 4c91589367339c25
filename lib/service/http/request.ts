import {
  CellError,
  HEADER_NAME,
  HEADER_VALUE,
  headerOf,
  HOP_BY_HOP,
  shortened,
  withoutHeaders,
} from "../../base/mod.ts";
import { ownRefusal } from "../../rpc/mod.ts";
import type { RequestHead, SocketMessage } from "../proxy_protocol/mod.ts";
import type { Reply } from "./reply.ts";

/** The body of a request: whole, or as a stream. */
export type RequestBody = Uint8Array | AsyncIterable<Uint8Array>;

/** Answers a service's HTTP requests. Every head that it gets has passed `checkedHead`. */
export interface Source {
  request(head: RequestHead, body: RequestBody, reply: Reply): void;
  webSocket(head: RequestHead, messages: AsyncIterable<SocketMessage>, reply: Reply): void;
  /** Only a program can switch to another protocol. It gets a head from `asUpgrade`, and checks that itself. */
  readonly upgrade?: Source["webSocket"] | undefined;
  close(): void;
}

/** The value of Content-Length. */
export const LENGTH = /^\d{1,15}$/;

const METHOD = /^[A-Za-z0-9!#$%&'*+.^_`|~-]+$/;
const TARGET = /^(?:\/[!-~\x80-\xff]*|\*)$/;

/**
 * Validates a request head, removes its hop-by-hop headers, and sets the length of a complete body. Throws
 * INVALID_ARGUMENT for a head that would allow request smuggling. `bodyBytes` is undefined for a stream, and "none" if
 * the method has no body.
 */
export function checkedHead(head: RequestHead, bodyBytes: number | "none" | undefined): RequestHead {
  const { method, target, headers } = head;
  const isMethod = bodyBytes === "none"
    ? method === "GET" || method === "HEAD"
    : METHOD.test(method) && method.toUpperCase() !== "CONNECT";
  if (!isMethod) throw badRequest("its method", method);
  if (!TARGET.test(target)) throw badRequest("its target", target);
  let length: string | undefined;
  let hosts = 0;
  let hasHopByHop = false;
  for (let i = 0; i < headers.length; i += 2) {
    const name = headers[i]!;
    const value = headers[i + 1];
    if (!HEADER_NAME.test(name) || value === undefined || !HEADER_VALUE.test(value)) {
      throw badRequest("its header", name);
    }
    if (name === "host") hosts++;
    else if (name === "content-length") {
      if (length !== undefined || !LENGTH.test(value)) throw badRequest("its content-length", value);
      length = value;
    } else hasHopByHop ||= HOP_BY_HOP.has(name);
  }
  if (hosts !== 1) throw badRequest("its number of host headers", `${hosts}`);
  if (typeof bodyBytes === "number" && Number(length ?? bodyBytes) !== bodyBytes) {
    throw badRequest("its content-length", length!);
  }
  // Remove a GET's Content-Length: the gateway's HTTP server drops the body but keeps the header.
  const dropsLength = bodyBytes === "none" && Number(length) > 0;
  // Some servers answer 411 to a POST without a length, also if it has no body.
  const addsLength = typeof bodyBytes === "number" && length === undefined &&
    (bodyBytes > 0 || ["POST", "PUT", "PATCH"].includes(head.method));
  if (!hasHopByHop && !dropsLength && !addsLength) return head;
  const kept = withoutHeaders(headers, (name) => HOP_BY_HOP.has(name) || (dropsLength && name === "content-length"));
  return { ...head, headers: addsLength ? [...kept, "content-length", `${bodyBytes}`] : kept };
}

/**
 * Passes a streamed body through, and throws INVALID_ARGUMENT unless it has the declared length. The final bytes are
 * held back until the stream ends, so that the program never sees an overlong body as complete.
 */
export async function* checkedBody(
  head: RequestHead,
  body: AsyncIterable<Uint8Array>,
  reply: Reply,
): AsyncGenerator<Uint8Array> {
  const length = headerOf(head.headers, "content-length");
  let left = Number(length ?? Infinity);
  let last: Uint8Array | undefined;
  for await (const bytes of body) {
    if (bytes.length === 0) continue;
    left -= bytes.length;
    if (left < 0) break;
    if (left === 0) last = bytes;
    else yield bytes;
  }
  // The body's stream also ends when the call does, so its end does not prove that the body is complete.
  if (reply.isOver && left > 0) {
    throw new CellError("CANCELLED", "the response has ended before the body of the request");
  }
  if (length !== undefined && left !== 0) {
    throw new CellError(
      "INVALID_ARGUMENT",
      `the body of the request does not have its content-length, ${length} bytes`,
    );
  }
  if (last !== undefined) yield last;
}

/** A request for a log line. The query is left out, because it may hold secrets. */
export function describeRequest({ method, target }: RequestHead): string {
  return `${method} ${shortened(target.split("?", 1)[0]!, 200)}`;
}

function badRequest(what: string, found: string): CellError {
  const message = `the request is not valid HTTP: ${what} is ${JSON.stringify(shortened(found, 80))}`;
  return ownRefusal(new CellError("INVALID_ARGUMENT", message));
}
