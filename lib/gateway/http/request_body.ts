import { promisify } from "node:util";
import { gunzip } from "node:zlib";
import {
  answerWithin,
  type CellError,
  decodeText,
  errorCode,
  KIB,
  MIB,
  MINUTE,
  textEncodingOf,
} from "../../base/mod.ts";
import { HttpError, quoted, refusal } from "../error_response.ts";

/** The longest body, line of a stream, or message of a WebSocket. */
export const BODY_BYTES_MAX = 16 * MIB;
/** All long bodies that are being received, together. */
export const RECEIVING_BYTES_MAX = 4 * BODY_BYTES_MAX;
/** A shorter body is read in one step and does not count there: short calls go on while long ones are refused. */
const SHORT_BYTES_MAX = 16 * KIB;
/** A long body holds its share of the memory no longer than this. */
const RECEIVE_MS_MAX = 2 * MINUTE;
const LINE_FEED = 10;

const gunzipInPool = promisify(gunzip);
const utf8 = new TextDecoder("utf-8", { fatal: true });

/** Reads the bodies of one listener's requests, within bounds on their size and time. */
export class RequestBodies {
  #receivingBytes = 0;

  constructor(private readonly receiveMsMax: number = RECEIVE_MS_MAX) {}

  /** The whole body. Throws errors with the status 400, 408, 413, 415 or 429. */
  async text(request: Request): Promise<string> {
    const { headers } = request;
    const declared = Number(headers.get("content-length") ?? NaN);
    if (declared > BODY_BYTES_MAX) throw tooLong("the body");
    const encoding = encodingOf(request);
    let bytes: Uint8Array = new Uint8Array();
    if (declared <= SHORT_BYTES_MAX) bytes = new Uint8Array(await request.arrayBuffer());
    else for await (const whole of this.#pieces(request, "whole")) bytes = whole;
    if (encoding === "gzip") bytes = await this.#inflate(bytes);
    return textOf(bytes, request, "the body");
  }

  /** The lines of a body as they arrive, blank ones included. The client is read no faster than they are taken. */
  async *lines(request: Request): AsyncGenerator<string, void, void> {
    if (encodingOf(request) === "gzip") return yield* (await this.text(request)).split("\n");
    for await (const line of this.#pieces(request, "lines")) yield textOf(line, request, "the body");
  }

  async *#pieces({ body }: Request, kind: "whole" | "lines"): AsyncGenerator<Uint8Array, void, void> {
    let parts: Uint8Array[] = [];
    let [heldBytes, countedBytes, beganAtMs] = [0, 0, 0];
    const hold = (part: Uint8Array): void => {
      if (heldBytes === 0) beganAtMs = performance.now();
      parts.push(part);
      heldBytes += part.length;
      if (heldBytes > BODY_BYTES_MAX) throw tooLong(kind === "whole" ? "the body" : "a line");
      if (heldBytes <= SHORT_BYTES_MAX) return;
      this.#reserve(heldBytes - countedBytes);
      countedBytes = heldBytes;
    };
    const take = (): Uint8Array => {
      const piece = Buffer.concat(parts);
      this.#receivingBytes -= countedBytes;
      [parts, heldBytes, countedBytes] = [[], 0, 0];
      return piece;
    };
    const reader = body?.getReader();
    const read = async (): Promise<Uint8Array | undefined> => {
      if (reader === undefined || countedBytes === 0) return (await reader?.read())?.value;
      const leftMs = Math.max(0, beganAtMs + this.receiveMsMax - performance.now());
      return (await answerWithin(reader.read(), leftMs, tooSlow)).value;
    };
    try {
      for (let chunk; (chunk = await read()) !== undefined;) {
        for (let end; kind === "lines" && (end = chunk.indexOf(LINE_FEED)) !== -1; chunk = chunk.subarray(end + 1)) {
          hold(chunk.subarray(0, end));
          yield take();
        }
        hold(chunk);
      }
      if (heldBytes > 0) yield take();
    } finally {
      this.#receivingBytes -= countedBytes;
    }
  }

  /** Deflate makes no byte into more than 1,032. */
  async #inflate(bytes: Uint8Array): Promise<Uint8Array> {
    const mostBytes = Math.min(BODY_BYTES_MAX, bytes.length * 1032);
    this.#reserve(mostBytes);
    try {
      return await gunzipInPool(bytes, { maxOutputLength: BODY_BYTES_MAX });
    } catch (error) {
      if (errorCode(error) === "ERR_BUFFER_TOO_LARGE") throw tooLong("the body");
      throw refusal("INVALID_ARGUMENT", "the body: Content-Encoding says gzip, and it is not");
    } finally {
      this.#receivingBytes -= mostBytes;
    }
  }

  #reserve(bytes: number): void {
    if (this.#receivingBytes + bytes > RECEIVING_BYTES_MAX) {
      throw refusal("RESOURCE_EXHAUSTED", "too many long bodies are arriving at this gateway", { retryAfterMs: 1000 });
    }
    this.#receivingBytes += bytes;
  }
}

function encodingOf({ headers }: Request): "gzip" | "identity" {
  const encoding = headers.get("content-encoding")?.toLowerCase() || "identity";
  if (encoding === "gzip" || encoding === "identity") return encoding;
  const message = `Content-Encoding: expected gzip or none, found ${quoted(encoding)}`;
  throw new HttpError(415, "INVALID_ARGUMENT", message, { "Accept-Encoding": "gzip" });
}

/** UTF-8 or UTF-16, else the charset that Content-Type names. */
function textOf(bytes: Uint8Array, { headers }: Request, what: string): string {
  if (textEncodingOf(bytes) !== "utf-8") return decodeText(bytes, what);
  try {
    return utf8.decode(bytes);
  } catch {
    const isLatin = /charset="?(?:iso-8859-1|latin1|windows-1252)\b/i.test(headers.get("content-type") ?? "");
    return isLatin ? new TextDecoder("windows-1252").decode(bytes) : decodeText(bytes, what);
  }
}

function tooLong(what: string): CellError {
  const message = `${what} is longer than ${BODY_BYTES_MAX / MIB} MiB. Data without a bound belongs into a stream.`;
  return new HttpError(413, "RESOURCE_EXHAUSTED", message);
}

function tooSlow(): never {
  throw new HttpError(408, "DEADLINE_EXCEEDED", `the body did not arrive within ${RECEIVE_MS_MAX / MINUTE} minutes`);
}
