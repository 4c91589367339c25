import { pipeline, Readable } from "node:stream";
import { setImmediate as nextTurn } from "node:timers/promises";
import { createGunzip } from "node:zlib";
import {
  answerWithin,
  type CellError,
  decodeText,
  errorCode,
  KIB,
  markedEncoding,
  MIB,
  MINUTE,
} from "../../base/mod.ts";
import { NestingGauge } from "../../schema/json/mod.ts";
import { HttpError, quoted, refusal } from "../http_mapping/mod.ts";
import { ClientWaits } from "../proxy/mod.ts";

/** The maximum size of a request body, or of one line of a streamed request. */
export const BODY_BYTES_MAX = 16 * MIB;
/**
 * The maximum total size of the request bodies that are being received. Only bodies longer than `SHORT_BYTES_MAX`
 * count.
 */
export const RECEIVING_BYTES_MAX = 4 * BODY_BYTES_MAX;
/**
 * A body up to this size does not count toward `RECEIVING_BYTES_MAX`, so short calls continue while long ones are
 * refused.
 */
const SHORT_BYTES_MAX = 16 * KIB;
/** The timeout for receiving a long body, which holds part of the memory budget. */
const RECEIVE_MS_MAX = 2 * MINUTE;
/** The number of lines that are read before yielding to the event loop. */
const LINES_PER_TURN = 1024;
const LINE_FEED = 10;

/** Reads the bodies of one listener's requests, within bounds on their size and time. */
export class RequestBodies {
  #receivingBytes = 0;
  readonly #shortBodies = new ClientWaits();
  /** The decompressed size of each body. It counts until the call ends, because a tiny request can expand greatly. */
  readonly #unpackedBytes = new Map<Request, number>();

  constructor(private readonly receiveMsMax: number = RECEIVE_MS_MAX) {}

  /** The whole body. `release` must follow. Throws errors with the status 400, 408, 413, 415 or 429. */
  async text(request: Request): Promise<string> {
    const { headers } = request;
    const declared = Number(headers.get("content-length") ?? NaN);
    if (declared > BODY_BYTES_MAX) throw tooLong("the body");
    const encoding = encodingOf(request);
    let bytes: Uint8Array = new Uint8Array();
    if (declared <= SHORT_BYTES_MAX && encoding === "identity") {
      bytes = await this.#shortBodies.during(request.bytes(), declared) ?? crowdedOut();
    } else for await (const whole of this.#pieces(request, "whole")) bytes = whole;
    if (encoding === "gzip" && bytes.length > SHORT_BYTES_MAX) {
      this.#reserve(bytes.length);
      this.#unpackedBytes.set(request, bytes.length);
    }
    return decodeText(bytes, "the body");
  }

  /** Releases the memory budget of a request's `text` after its call has ended. */
  release(request: Request): void {
    this.#receivingBytes -= this.#unpackedBytes.get(request) ?? 0;
    this.#unpackedBytes.delete(request);
  }

  /** The lines of a body as they arrive, blank ones included. The client is read no faster than they are taken. */
  async *lines(request: Request): AsyncGenerator<string, void, void> {
    let count = 0;
    for await (const line of this.#pieces(request, "lines")) {
      yield decodeText(line, "the body");
      if (++count % LINES_PER_TURN === 0) await nextTurn();
    }
  }

  async *#pieces(request: Request, kind: "whole" | "lines"): AsyncGenerator<Uint8Array, void, void> {
    const parts: Uint8Array[] = [];
    let heldBytes = 0;
    let countedBytes = 0;
    let beganAtMs = 0;
    let gauge: NestingGauge | undefined;
    const hold = (part: Uint8Array): void => {
      if (heldBytes === 0) beganAtMs = performance.now();
      parts.push(part);
      heldBytes += part.length;
      if (heldBytes > BODY_BYTES_MAX) throw tooLong(kind === "whole" ? "the body" : "a line");
      if (heldBytes <= SHORT_BYTES_MAX) return;
      if (countedBytes > 0) gauge?.add(part);
      else gauge = gaugeAfter(Buffer.concat(parts));
      this.#reserve(heldBytes - countedBytes);
      countedBytes = heldBytes;
    };
    const take = (): Uint8Array => Buffer.concat(parts.splice(0));
    const giveBack = (): void => {
      this.#receivingBytes -= countedBytes;
      heldBytes = 0;
      countedBytes = 0;
    };
    const chunks = encodingOf(request) === "gzip" ? unpacked(chunksOf(request)) : chunksOf(request);
    const read = async (): Promise<Uint8Array | void> => {
      // Wait for the next line without a timeout: a stream may be idle for any time, and the number of streams has its
      // own limit.
      if (countedBytes === 0 && kind === "lines") return (await chunks.next()).value;
      if (countedBytes === 0) return (await this.#shortBodies.during(chunks.next(), heldBytes) ?? crowdedOut()).value;
      const leftMs = Math.max(0, beganAtMs + this.receiveMsMax - performance.now());
      return (await answerWithin(chunks.next(), leftMs, tooSlow)).value;
    };
    try {
      for (let chunk; (chunk = await read()) !== undefined;) {
        for (let end; kind === "lines" && (end = chunk.indexOf(LINE_FEED)) !== -1; chunk = chunk.subarray(end + 1)) {
          hold(chunk.subarray(0, end));
          yield take();
          giveBack();
        }
        hold(chunk);
      }
      if (heldBytes > 0) yield take();
    } finally {
      giveBack();
      void chunks.return();
    }
  }

  #reserve(bytes: number): void {
    if (this.#receivingBytes + bytes > RECEIVING_BYTES_MAX) {
      throw refusal("RESOURCE_EXHAUSTED", "too many long bodies are arriving at this gateway", { retryAfterMs: 1000 });
    }
    this.#receivingBytes += bytes;
  }
}

/** Yields the lines of a text lazily. */
export async function* linesOf(text: string): AsyncGenerator<string, void, void> {
  for (let at = 0, count = 1; at < text.length; count++) {
    const end = text.indexOf("\n", at);
    yield text.slice(at, end === -1 ? undefined : end);
    at = end === -1 ? text.length : end + 1;
    if (count % LINES_PER_TURN === 0) await nextTurn();
  }
}

/**
 * Returns a nesting-depth gauge that has been fed `bytes`. Undefined for UTF-16, whose depth is checked during parsing.
 */
function gaugeAfter(bytes: Uint8Array): NestingGauge | undefined {
  const gauge = markedEncoding(bytes) === "utf-8" ? new NestingGauge("the body") : undefined;
  gauge?.add(bytes);
  return gauge;
}

async function* chunksOf({ body }: Request): AsyncGenerator<Uint8Array, void, void> {
  const reader = body?.getReader();
  for (let chunk; (chunk = (await reader?.read())?.value) !== undefined;) yield chunk;
}

/** Decompresses gzip in the thread pool, only as far as the result is read. */
async function* unpacked(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, void> {
  try {
    // The callback can ignore errors, because `pipeline` passes them on to the reader of its last stream.
    yield* pipeline(Readable.from(chunks, { highWaterMark: 1 }), createGunzip(), () => {});
  } catch (error) {
    if (!errorCode(error)?.startsWith("Z_")) throw error;
    throw refusal("INVALID_ARGUMENT", "the body: Content-Encoding says gzip, but it is cut off or is not gzip");
  }
}

function encodingOf({ headers }: Request): "gzip" | "identity" {
  const encoding = headers.get("content-encoding")?.toLowerCase() || "identity";
  if (encoding === "gzip" || encoding === "identity") return encoding;
  const message = `Content-Encoding: expected gzip or none, found ${quoted(encoding)}`;
  throw new HttpError(415, "INVALID_ARGUMENT", message, { "Accept-Encoding": "gzip" });
}

function tooLong(what: string): CellError {
  const message = `${what} is longer than ${BODY_BYTES_MAX / MIB} MiB. Send larger data as a stream.`;
  return new HttpError(413, "RESOURCE_EXHAUSTED", message);
}

function tooSlow(): never {
  throw new HttpError(408, "DEADLINE_EXCEEDED", `the body did not arrive within ${RECEIVE_MS_MAX / MINUTE} minutes`);
}

function crowdedOut(): never {
  throw new HttpError(408, "DEADLINE_EXCEEDED", "the body has stalled, and too many others are arriving");
}
