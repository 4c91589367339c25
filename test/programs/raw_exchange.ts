import { connect } from "node:net";

/** A request as it goes over the wire. Each character of a header is one byte. */
export interface RawRequest {
  readonly method: string;
  readonly target: string;
  readonly headers: readonly (readonly [string, string])[];
  readonly body: Uint8Array | undefined;
  readonly isChunked: boolean;
}

/** A response without its framing. */
export interface RawResponse {
  readonly status: number;
  /** By name in lower case. */
  readonly headers: Map<string, string[]>;
  readonly body: Buffer;
}

/** Sends one request to a port of loopback, with no header but the given ones and the framing. */
export async function exchange(
  port: number,
  { method, target, headers, body, isChunked }: RawRequest,
): Promise<RawResponse> {
  const framing = body === undefined
    ? []
    : [isChunked ? "Transfer-Encoding: chunked" : `Content-Length: ${body.length}`];
  const lines = [
    `${method} ${target} HTTP/1.1`,
    ...headers.map((pair) => pair.join(": ")),
    ...framing,
    "Connection: close",
  ];
  const socket = connect(port, "127.0.0.1");
  socket.write(`${lines.join("\r\n")}\r\n\r\n`, "latin1");
  if (body !== undefined && body.length > 0) {
    for (const part of isChunked ? [`${body.length.toString(16)}\r\n`, body, "\r\n"] : [body]) socket.write(part);
  }
  if (body !== undefined && isChunked) socket.write("0\r\n\r\n");
  return parseResponse(Buffer.concat(await Array.fromAsync(socket)));
}

function parseResponse(bytes: Buffer): RawResponse {
  const end = bytes.indexOf("\r\n\r\n");
  const [first = "", ...lines] = bytes.toString("latin1", 0, end).split("\r\n");
  const headers = new Map<string, string[]>();
  for (const [, written = "", value = ""] of lines.map((line) => /^([^:]*):[ \t]*(.*)$/s.exec(line)!)) {
    const name = written.toLowerCase();
    headers.set(name, [...headers.get(name) ?? [], value]);
  }
  const rest = bytes.subarray(end + 4);
  const body = headers.has("transfer-encoding") && rest.length > 0 ? withoutChunks(rest) : rest;
  return { status: Number(first.split(" ")[1]), headers, body };
}

function withoutChunks(bytes: Buffer): Buffer {
  const chunks: Buffer[] = [];
  for (let at = 0;;) {
    const start = bytes.indexOf("\r\n", at) + 2;
    const size = parseInt(bytes.toString("latin1", at, start), 16);
    if (Number.isNaN(size)) throw new Error("the response ends before its last chunk");
    if (size === 0) return Buffer.concat(chunks);
    chunks.push(bytes.subarray(start, start + size));
    at = start + size + 2;
  }
}
