/**
 * Calls of `$cell_websocket` carry two things besides the messages of a WebSocket. A new `kind` of message would change
 * the schema of every stored site, so both travel as binary messages:
 *
 * - The raw bytes after an upgrade to another protocol.
 * - Pings and pongs, whose `code` is their opcode. An older peer would take them for data, so both ends agree first.
 */
import { headerOf } from "../../base/mod.ts";
import type { RequestHead, SocketMessage } from "./types.ts";

/** No HTTP method has a space. So an older worker refuses the head, and does not begin a WebSocket with its program. */
const METHOD_PREFIX = "UPGRADE ";
/**
 * `ProxiedSocket` handles WebSocket. The others would carry further HTTP requests past the gateway, which could neither
 * route them nor remove a forged `X-Forwarded-For`. Their clients go on with HTTP/1.1.
 */
const NOT_TUNNELLED = /(?:^|[,\s])(?:websocket|h2c?(?:-\d+)?|http|tls)(?![\w-])/i;

/** Whether a request with these values of `Upgrade` and `Connection` asks for a tunnel. */
export function asksForTunnel(upgrade: string, connection: string): boolean {
  return upgrade !== "" && /\bupgrade\b/i.test(connection) && isTunnelled(upgrade);
}

/** Whether a gateway may tunnel the protocols in an `Upgrade`. A program may answer with another than it was asked for. */
export function isTunnelled(upgrade: string): boolean {
  return !NOT_TUNNELLED.test(upgrade);
}

/** The head with which a request for `protocol` travels. */
export function asUpgrade(head: RequestHead, protocol: string): RequestHead {
  return { ...head, method: METHOD_PREFIX + head.method, headers: [...head.headers, "upgrade", protocol] };
}

/** The client's method in a head from `asUpgrade`; undefined for any other head. */
export function upgradeMethodOf({ method }: RequestHead): string | undefined {
  return method.startsWith(METHOD_PREFIX) ? method.slice(METHOD_PREFIX.length) : undefined;
}

/**
 * The header with which a gateway offers pings, and a worker accepts them. Gateways and workers of all versions remove it,
 * so neither a visitor nor a program sends or gets it.
 */
export const PINGS_HEADER = ["sec-websocket-extensions", "cell-pings"] as const;

const OPCODES = { ping: 9, pong: 10 } as const;

/** A ping or a pong, with its payload. */
export interface ControlFrame {
  readonly control: keyof typeof OPCODES;
  readonly bytes: Uint8Array;
}

/** Whether the head of a handshake has `PINGS_HEADER`. */
export function passesPings({ headers }: { readonly headers: readonly string[] }): boolean {
  return headerOf(headers, PINGS_HEADER[0]) === PINGS_HEADER[1];
}

/** The message that carries a ping or a pong. */
export function controlMessage({ control, bytes }: ControlFrame): SocketMessage {
  return { kind: "binary", bytes, code: OPCODES[control] };
}

/** The ping or pong that a message carries; undefined for any other message. */
export function controlFrameIn({ kind, bytes, code }: SocketMessage): ControlFrame | undefined {
  if (kind !== "binary" || code === undefined) return undefined;
  return { control: code === OPCODES.ping ? "ping" : "pong", bytes };
}
