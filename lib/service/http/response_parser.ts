import { HEADER_NAME, HEADER_VALUE, HOP_BY_HOP, KIB, shortened, withoutHeaders } from "../../base/mod.ts";
import type { ResponseHead } from "../proxy_protocol/mod.ts";
import { LENGTH } from "./request.ts";

/** The longest head of a response, and the longest line between chunks. */
export const HEAD_BYTES_MAX: number = 256 * KIB;

const STATUS_LINE = /^HTTP\/1\.[01] [1-9]\d\d(?: |\r?$)/;
const CHUNK_SIZE = /^[0-9a-f]{1,12}[ \t]*(?:;|$)/i;
const CR = 13;
const LF = 10;
const EMPTY = Buffer.alloc(0);
/** The types of the frames SETTINGS and GOAWAY, with which a server of HTTP/2 answers a request of HTTP/1.1. */
const HTTP2_FIRST_FRAMES = [4, 7];
const HTTP2_TEXT = "the program speaks only HTTP/2, as a gRPC server does, and [cell.http] needs HTTP/1.1. " +
  'Replace that table by [cell.ports], with a line such as 50051 = "{port}"';

type State = "head" | "body" | "size" | "chunk" | "chunkEnd" | "trailer" | "done";

/** Reads one response of HTTP/1.x from the bytes of a connection (RFC 9112). It skips interim responses and trailers. */
export class ResponseParser {
  /** The response head without hop-by-hop headers; undefined until it is complete. */
  head: ResponseHead | undefined;
  /** Whether the connection may carry another request after this response. */
  keepsAlive = false;
  /** The value of `Upgrade`, which `head` lacks. */
  protocol: string | undefined;
  /** The bytes that are not read yet. When the response is complete, those that came after it. */
  rest: Buffer = EMPTY;

  #state: State = "head";
  /** The remaining bytes of the body or chunk; Infinity for a body that ends with the connection. */
  #leftBytes = 0;

  /** `isHead` is true for a HEAD request, whose response has no body. */
  constructor(private readonly isHead: boolean) {}

  get isDone(): boolean {
    return this.#state === "done";
  }

  /** Whether the end of the connection completes the response. */
  get endsByClose(): boolean {
    return this.#leftBytes === Infinity;
  }

  /** Parses more input, and returns the body bytes in it. Throws if the response is malformed. */
  read(chunk: Buffer): Uint8Array {
    const bytes = this.rest.length === 0 ? chunk : Buffer.concat([this.rest, chunk]);
    if (this.#state === "head" && beginsHttp2(bytes)) throw new Error(HTTP2_TEXT);
    const pieces: Buffer[] = [];
    let at = 0;
    while (at < bytes.length && this.#state !== "done") {
      if (this.#state === "body" || this.#state === "chunk") {
        const end = Math.min(bytes.length, at + this.#leftBytes);
        pieces.push(bytes.subarray(at, end));
        this.#leftBytes -= end - at;
        if (this.#leftBytes === 0) this.#state = this.#state === "body" ? "done" : "chunkEnd";
        at = end;
        continue;
      }
      const end = this.#state === "head" ? endOfHead(bytes, at) : bytes.indexOf(LF, at) + 1;
      if ((end === 0 ? bytes.length : end) - at > HEAD_BYTES_MAX) {
        throw new Error(`its head or a line of it has more than ${HEAD_BYTES_MAX} bytes`);
      }
      if (end === 0) break;
      const text = bytes.toString("latin1", at, end);
      if (this.#state === "head") this.#readHead(text);
      else this.#readLine(text.trimEnd());
      at = end;
    }
    this.rest = at === bytes.length ? EMPTY : bytes.subarray(at);
    if (this.#state === "head" && !"HTTP/".startsWith(this.rest.toString("latin1", 0, 5))) {
      throw malformed("it begins with", this.rest.toString("latin1", 0, 80));
    }
    return pieces.length > 1 ? Buffer.concat(pieces) : pieces[0] ?? EMPTY;
  }

  #readLine(line: string): void {
    if (this.#state === "size") {
      if (!CHUNK_SIZE.test(line)) throw malformed("the size of a chunk is", line);
      this.#leftBytes = parseInt(line, 16);
      this.#state = this.#leftBytes === 0 ? "trailer" : "chunk";
    } else if (line === "") this.#state = this.#state === "trailer" ? "done" : "size";
    else if (this.#state === "chunkEnd") throw new Error("a chunk is longer than its size");
  }

  #readHead(text: string): void {
    let at = text.indexOf("\n") + 1;
    if (!STATUS_LINE.test(text.slice(0, at - 1))) throw malformed("it begins with", text.slice(0, at));
    const status = Number(text.slice(9, 12));
    if (status < 200 && status !== 101) return;
    let headers: string[] = [];
    let length: string | undefined;
    let encoding: string | undefined;
    let connection = "";
    for (let end = text.indexOf("\n", at); end < text.length - 1; at = end + 1, end = text.indexOf("\n", at)) {
      const colon = text.indexOf(":", at);
      const name = text.slice(at, colon).toLowerCase();
      const value = trimmed(text, colon + 1, end);
      if (colon === -1 || !HEADER_NAME.test(name) || !HEADER_VALUE.test(value)) {
        throw malformed("it has the header", text.slice(at, colon === -1 ? end : Math.min(colon, end)));
      }
      if (name === "content-length") {
        if (!LENGTH.test(value) || (length ?? value) !== value) throw malformed("it has the content-length", value);
        if (length === undefined) headers.push(name, length = value);
      } else if (!HOP_BY_HOP.has(name)) headers.push(name, value);
      else if (name === "upgrade") this.protocol = value;
      else if (name === "connection") connection += connection === "" ? value : `,${value}`;
      else if (name === "transfer-encoding") encoding = encoding === undefined ? value : `${encoding},${value}`;
    }
    if (encoding !== undefined && encoding.toLowerCase() !== "chunked") {
      throw malformed("its transfer-encoding is", encoding);
    }
    if (encoding !== undefined && length !== undefined) {
      throw new Error("it has both transfer-encoding and content-length");
    }
    connection = connection.toLowerCase();
    this.keepsAlive = connection === "keep-alive" || (connection === "" && text[7] === "1");
    if (!this.keepsAlive) {
      const options = connection.split(",").map((option) => option.trim());
      headers = withoutHeaders(headers, (name) => options.includes(name));
    }
    this.head = { status, headers };
    if (this.isHead || status === 101 || status === 204 || status === 304) this.#state = "done";
    else if (encoding !== undefined) this.#state = "size";
    else {
      this.#leftBytes = Number(length ?? Infinity);
      this.#state = this.#leftBytes === 0 ? "done" : "body";
    }
  }
}

/** Whether the bytes begin with the header of such a frame, whose stream is 0 (RFC 9113, 4.1). */
function beginsHttp2(bytes: Buffer): boolean {
  return bytes[0] === 0 && bytes.length >= 9 && HTTP2_FIRST_FRAMES.includes(bytes[3]!) && bytes.readUInt32BE(5) === 0;
}

/** The offset behind the first empty line; 0 without one. A line may end with a bare LF. */
function endOfHead(bytes: Buffer, start: number): number {
  for (let at = start; at < bytes.length; at++) {
    if (bytes[at] !== LF) continue;
    if (bytes[at + 1] === LF) return at + 2;
    if (bytes[at + 1] === CR && bytes[at + 2] === LF) return at + 3;
  }
  return 0;
}

/** Trims ASCII whitespace. `trim` would also remove the byte 0xa0, which is part of many UTF-8 characters. */
function trimmed(text: string, start: number, end: number): string {
  while (start < end && text.charCodeAt(start) <= 32) start++;
  while (end > start && text.charCodeAt(end - 1) <= 32) end--;
  return text.slice(start, end);
}

function malformed(what: string, found: string): Error {
  return new Error(`${what} ${JSON.stringify(shortened(found, 80))}`);
}
