import { answerWithin, CellError, KIB, MS } from "../../base/mod.ts";
import { failureIn, type RequestHead, type ResponseHead, type ResponsePart } from "../../service/proxy_protocol/mod.ts";
import { causedBy } from "../http_mapping/mod.ts";
import { errorPage, statusResponse } from "./error_page.ts";
import { cameByHttps, HOP_BY_HOP } from "./request_head.ts";
import { GZIP_LEVEL, gzipEncoder, negotiateGzip } from "./response_compression.ts";

/**
 * A body of known length up to this size is buffered, because the runtime drops the Content-Length of a streamed body.
 */
const COLLECTED_BYTES_MAX = 256 * KIB;
/**
 * The maximum number of responses that wait for their client to read. Each holds about half a MiB. Beyond it, the
 * oldest is aborted.
 */
export const WAITING_RESPONSES_MAX = 1024;
/**
 * An event stream that is silent for this long gets an empty line, because the runtime sends the headers only with the
 * first byte.
 */
const SILENT_EVENTS_MS = 100 * MS;
const EMPTY_LINE = Uint8Array.of(0x0a);
const WITHOUT_BODY: ReadonlySet<number> = new Set([204, 205, 304]);

/** The parts of a service's HTTP response, as they arrive over the proxy's RPC stream. */
export interface ResponseSource {
  next(): Promise<ResponsePart | undefined>;
  finish(): void;
  cancel(): void;
}

/** The client's side of a response. */
export interface ResponseTarget {
  readonly isHead: boolean;
  /** The headers of the request, if the response may be compressed. */
  readonly compressFor?: Headers | undefined;
  /** Called when the response starts waiting for the client or for the service. Only the client has a time limit. */
  onWait(isForClient: boolean): void;
  /** Called if a response fails after its headers were sent. */
  onBroken(error: unknown): void;
}

/** Builds HTTP responses for clients from the response parts that services stream to the proxy. */
export class ClientResponses {
  /** The function that ends each waiting response, the longest wait first. */
  readonly #waiting = new Set<() => void>();

  /** The response that begins with `first`. Throws for one that is broken. */
  of(first: ResponsePart | undefined, source: ResponseSource, target: ResponseTarget): Response | Promise<Response> {
    const status = first?.head?.status ?? 0;
    if (first?.head === undefined || status < 200 || status > 599) throw brokenResponse(`its status is ${status}`);
    const init = { status, headers: headersOf(first.head) };
    const failure = status >= 500 && first.isLast ? failureIn(first.head) : undefined;
    if (failure !== undefined) {
      source.finish();
      return causedBy(target.isHead ? new Response(null, init) : errorPage(first.bytes, init), failure);
    }
    const length = init.headers.get("content-length");
    const bodyBytes = first.isLast && !target.isHead ? first.bytes.length : Number(length ?? Infinity);
    const isGzip = target.compressFor !== undefined &&
      negotiateGzip(target.compressFor, status, init.headers, WITHOUT_BODY.has(status) ? 0 : bodyBytes);
    if (target.isHead || WITHOUT_BODY.has(status)) {
      source.finish();
      // Without a body the runtime would tell a HEAD request that the length is 0.
      return new Response((length === null || isGzip) && !WITHOUT_BODY.has(status) ? new ReadableStream() : null, init);
    }
    if (first.isLast) {
      source.finish();
      return wholeResponse(first.bytes, init, isGzip);
    }
    if (length !== null && Number(length) <= COLLECTED_BYTES_MAX) {
      return collect(first, source).then((bytes) => wholeResponse(bytes, init, isGzip));
    }
    const isEvents = /^text\/event-stream\b/i.test(init.headers.get("content-type") ?? "") &&
      !init.headers.has("content-encoding");
    return new Response(this.#stream(first.bytes, source, target, isEvents, isGzip), init);
  }

  /** Streams a body with backpressure: the next part is requested only when the client has read the previous one. */
  #stream(
    first: Uint8Array,
    source: ResponseSource,
    target: ResponseTarget,
    isEvents: boolean,
    isGzip: boolean,
  ): ReadableStream {
    const encode = isGzip ? gzipEncoder() : (part: ResponsePart): Uint8Array => part.bytes;
    let controller: ReadableStreamDefaultController<Uint8Array>;
    let isOver = false;
    let isSilent = isEvents && first.length === 0;
    const end = (): void => {
      isOver = true;
      this.#waiting.delete(abort);
    };
    // An error makes the runtime reset the connection, so that the client does not treat a truncated body as complete.
    const abort = (): void => (end(), source.cancel(), controller.error());
    const send = (bytes: Uint8Array): void => {
      controller.enqueue(bytes);
      target.onWait(true);
      this.#waiting.add(abort);
      if (this.#waiting.size > WAITING_RESPONSES_MAX) this.#waiting.values().next().value!();
    };
    const pull = async (): Promise<void> => {
      this.#waiting.delete(abort);
      target.onWait(false);
      const next = nextBytes(source);
      if (isSilent && await answerWithin(next, SILENT_EVENTS_MS) === undefined && !isOver) {
        controller.enqueue(EMPTY_LINE);
      }
      isSilent = false;
      const part = await next;
      if (isOver) return;
      const bytes = encode(part);
      if (bytes.length > 0) send(bytes);
      if (!part.isLast) return;
      end();
      source.finish();
      target.onWait(true);
      controller.close();
    };
    return new ReadableStream<Uint8Array>({
      start(own): void {
        controller = own;
        if (first.length > 0) send(encode({ bytes: first, isLast: false }));
      },
      pull: () => pull().catch((error: unknown) => isOver ? undefined : (target.onBroken(error), abort())),
      cancel: () => (end(), source.cancel()),
    }, { highWaterMark: 0 });
  }
}

/** Returns a response's headers without the hop-by-hop ones. Throws for an invalid name or value. */
export function headersOf({ headers }: ResponseHead): Headers {
  const own = new Headers();
  for (let index = 0; index + 1 < headers.length; index += 2) {
    if (!HOP_BY_HOP.has(headers[index]!)) own.append(headers[index]!, headers[index + 1]!);
  }
  return own;
}

/** Redirects a request to another host. The scheme, the target, and the port of its Host header `authority` stay. */
export function redirectResponse(head: RequestHead, authority: string, host: string): Response {
  const origin = `${cameByHttps(head) ? "https" : "http"}://${host}${/:\d+$/.exec(authority)?.[0] ?? ""}`;
  return statusResponse(308, { Location: origin + (head.target.startsWith("/") ? head.target : "/") });
}

/** The error for a malformed response from a service. */
export function brokenResponse(why: string): CellError {
  return new CellError("DATA_LOSS", `the response is broken: ${why}`);
}

/**
 * Builds a response from a complete body. An untyped body is sent as a stream, or the runtime would add
 * application/octet-stream and browsers would download it.
 */
function wholeResponse(bytes: Uint8Array, init: { status: number; headers: Headers }, isGzip: boolean): Response {
  if (isGzip) return new Response(Bun.gzipSync(bytes as Uint8Array<ArrayBuffer>, { level: GZIP_LEVEL }), init);
  if (bytes.length === 0) return new Response(null, init);
  if (init.headers.has("content-type")) return new Response(bytes as Uint8Array<ArrayBuffer>, init);
  const start = (controller: ReadableStreamDefaultController): void => (controller.enqueue(bytes), controller.close());
  // Set the high-water mark above the body's size, because the runtime then sends the stream with a Content-Length.
  return new Response(new ReadableStream({ start }, { highWaterMark: bytes.length + 1 }), init);
}

async function collect(first: ResponsePart, source: ResponseSource): Promise<Uint8Array> {
  const chunks = [first.bytes];
  for (let part = first, total = first.bytes.length; !part.isLast; chunks.push(part.bytes)) {
    part = await nextBytes(source);
    total += part.bytes.length;
    if (total > COLLECTED_BYTES_MAX) throw brokenResponse("it is longer than its Content-Length");
  }
  source.finish();
  return Buffer.concat(chunks);
}

/** The next part that has bytes or is the last. */
async function nextBytes(source: ResponseSource): Promise<ResponsePart> {
  for (;;) {
    const part = await source.next();
    if (part === undefined) throw brokenResponse("its body is incomplete");
    if (part.bytes.length > 0 || part.isLast) return part;
  }
}
