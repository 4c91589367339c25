/** Upgrades to other protocols than WebSocket. They travel as calls of `$cell_websocket`, whose messages are raw bytes then. */
import type { RequestHead } from "./types.ts";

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
