/** The parts of a request that the runtime's server hides: the body of a GET, and the connection of an upgrade. */
import { Socket } from "node:net";
import { CellError, MINUTE } from "../../base/mod.ts";
import { canShareListeningSockets, HeldConnection } from "../../host/sys/tcp_listeners/mod.ts";
import { asksForTunnel } from "../../service/proxy_protocol/mod.ts";
import { type HeldClient, type RawClient, received } from "../../service/tcp/mod.ts";
import { mayHaveBody } from "./request_head.ts";

/** The silence after which the kernel probes a tunnel's client, so that a vanished one does not keep its call. */
const KEEP_ALIVE_MS = 1 * MINUTE;

let canTakeConnections: boolean | undefined;

/** Returns a request's body length; Infinity if it is unknown. In HTTP/2 no header announces such a body. */
export function bodyLength(request: Request): number {
  if (!mayHaveBody(request.method) && (!announcesBody(request) || request.body === null)) return 0;
  return Number(request.headers.get("content-length") ?? (request.body === null ? 0 : Infinity));
}

/** Whether the client has sent a body that the runtime does not deliver. */
export function isBodyHidden(request: Request): boolean {
  return !mayHaveBody(request.method) && announcesBody(request) && request.body === null;
}

/** The value of `Upgrade`, if the request asks for a tunnel. */
export function tunnelledProtocol({ headers }: Request): string | undefined {
  const protocol = headers.get("upgrade");
  return protocol !== null && asksForTunnel(protocol, headers.get("connection") ?? "") ? protocol : undefined;
}

/** Holds the connection of a request whose body has been read. Returns the reason if it cannot become a tunnel. */
export function holdClient(request: Request, server: Bun.Server<unknown>, bodyBytes: number): HeldClient | string {
  // The keys of the session stay inside the server.
  if (server.protocol === "https") return "with TLS, the runtime allows only WebSocket";
  // The peer of a closed connection may have another one by now.
  request.signal.throwIfAborted();
  const peer = server.requestIP(request);
  const held = peer !== null && (canTakeConnections ??= canShareListeningSockets())
    ? HeldConnection.with(peer)
    : undefined;
  if (held === undefined) return "the runtime does not hand out this connection";
  if (held.isFirstRequest && held.readBytes > headBytesOf(request) + bodyBytes) {
    held[Symbol.dispose]();
    return "the client sent further bytes with its request, which the runtime hides";
  }
  return { take: () => rawClientOf(held.take()), [Symbol.dispose]: () => held[Symbol.dispose]() };
}

function announcesBody({ headers }: Request): boolean {
  return Number(headers.get("content-length")) > 0 || headers.has("transfer-encoding");
}

/** The size of a head as clients write it. Each value of a list counts as a line, since the runtime joins repeated headers. */
function headBytesOf({ method, url, headers }: Request): number {
  let bytes = `${method} ${url.replace(/^\w+:\/\/[^/]*/, "")} HTTP/1.1\r\n\r\n`.length;
  for (const [name, value] of headers) {
    for (const one of value.split(name === "cookie" ? "; " : ", ")) bytes += `${name}: ${one}\r\n`.length;
  }
  return bytes;
}

function rawClientOf(fd: number | undefined): RawClient {
  if (fd === undefined) throw new CellError("ABORTED", "the client has left, or has sent too much before the 101");
  // The runtime's types lack `fd` here.
  const socket = new Socket({ allowHalfOpen: true }).connect({ fd } as never);
  return { socket: socket.setKeepAlive(true, KEEP_ALIVE_MS), input: received(socket) };
}
