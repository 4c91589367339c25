import { HOP_BY_HOP as OF_CONNECTION, PORT_MAX } from "../../base/mod.ts";
import type { RequestHead } from "../../service/proxy_protocol/mod.ts";
import { REQUEST_ID_HEADER } from "../http_mapping/mod.ts";
import { plainAddress, type TrustedProxies } from "./trusted_proxies.ts";

/** The hop-by-hop headers, and those that concern only the next proxy. */
export const HOP_BY_HOP: ReadonlySet<string> = OF_CONNECTION.union(
  new Set(["proxy-authenticate", "proxy-authorization", "trailer"]),
);
/**
 * The request headers that are not forwarded. The runtime answers `Expect`, each hop of a WebSocket has its own
 * handshake, and under CGI `Proxy` would become the variable HTTP_PROXY.
 */
const NOT_FORWARDED: ReadonlySet<string> = HOP_BY_HOP.union(
  new Set(["expect", "proxy", "sec-websocket-extensions", "sec-websocket-key", "sec-websocket-version"]),
);
/**
 * Matches the forwarding headers that only a trusted proxy may send. It matches underscores too, because CGI-style
 * servers treat them as dashes.
 */
const FROM_PROXY = /^(?:x[-_]forwarded[-_].*|x[-_]real[-_]ip|forwarded)$/;
const SECURE_PROTOCOL = /^(?:https|wss)\b/i;
/** Matches the port of the first host in a list, which is the one that the client has named. */
const PORT_OF_HOST = /^[^,]*:(\d{1,5})(?:[ ,]|$)/;

/** The head that a service gets for a request. `peer` is the address at the other end of the connection. */
export function requestHead(
  { method, headers, url }: Pick<Request, "method" | "headers" | "url">,
  target: string,
  peer: string,
  proxies: TrustedProxies,
  requestId?: string,
): RequestHead {
  const address = plainAddress(peer);
  const isTrusted = proxies.has(address);
  const ofConnection = connectionHeaders(headers.get("connection"));
  const forwarded: string[] = [];
  headers.forEach((value, name) => {
    if (NOT_FORWARDED.has(name) || name === "x-forwarded-for" || ofConnection?.includes(name)) return;
    // Omit Content-Length for GET, HEAD and TRACE, because the runtime drops their bodies.
    if (name === "content-length" && !mayHaveBody(method)) return;
    if (FROM_PROXY.test(name) && (!isTrusted || name.includes("_") || name === REQUEST_ID_HEADER)) return;
    forwarded.push(name, value);
  });
  const before = isTrusted ? headers.get("x-forwarded-for") : null;
  forwarded.push("x-forwarded-for", before ? `${before}, ${address}` : address);
  const keepOrSet = (name: string, own: string): string => {
    const ofProxy = isTrusted && !ofConnection?.includes(name) ? headers.get(name) : null;
    if (ofProxy === null) forwarded.push(name, own);
    return ofProxy ?? own;
  };
  const protocol = keepOrSet("x-forwarded-proto", url.startsWith("https:") ? "https" : "http");
  const host = keepOrSet("x-forwarded-host", headers.get("host") ?? "");
  // Some programs, such as Radicale, fail on a forwarded host without a forwarded port.
  keepOrSet("x-forwarded-port", String(clientPort(host, protocol)));
  if (requestId !== undefined) forwarded.push(REQUEST_ID_HEADER, requestId);
  return { method, target, headers: forwarded, address: before ? proxies.clientOf(address, before) : address };
}

/** The port in the client's URL. The listener has another one behind a router, a relay or a tunnel. */
function clientPort(host: string, protocol: string): number {
  const port = Number(PORT_OF_HOST.exec(host)?.[1] ?? 0);
  if (port > 0 && port <= PORT_MAX) return port;
  return SECURE_PROTOCOL.test(protocol) ? 443 : 80;
}

/** Whether the client has used HTTPS. A head has the client's X-Forwarded-Proto only from a trusted proxy. */
export function cameByHttps({ headers }: RequestHead): boolean {
  return SECURE_PROTOCOL.test(headers[headers.lastIndexOf("x-forwarded-proto") + 1]!);
}

/** Whether the runtime passes on the body of a request with this method. */
export function mayHaveBody(method: string): boolean {
  return method !== "GET" && method !== "HEAD" && method !== "TRACE";
}

/** Returns the additional hop-by-hop headers that `Connection` names, except Host and Content-Length. */
function connectionHeaders(connection: string | null): string[] | undefined {
  if (connection === null || connection === "keep-alive") return undefined;
  const names = connection.toLowerCase().split(",").map((name) => name.trim());
  return names.filter((name) => name !== "host" && name !== "content-length");
}
