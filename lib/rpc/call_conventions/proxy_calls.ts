import type { ServerLimits } from "./call_limits.ts";

/**
 * The protocol that a proxy method carries (`lib/service/proxy_protocol`). The calls of such a method differ from other
 * streams:
 *
 * - It is not an error if the caller disconnects, or if a drain ends a call that has already sent its first item.
 * - The latency of an HTTP call is the time to its first item, which has the response headers.
 * - The error of an HTTP call concerns one route. The server does not log it, and a balancer does not blame the
 *   instance.
 */
export type ProxyKind = "http" | "tcp";

/**
 * The higher call limits of a server that carries HTTP or TCP traffic. A gateway makes one call for each open
 * WebSocket, all on one connection.
 */
export const PROXY_LIMITS: Partial<ServerLimits> = { connectionCallsMax: 32 * 1024, callsMax: 64 * 1024 };

/** Returns the protocol of a proxy method; undefined for an ordinary typed method. */
export function proxyKindOf(method: string): ProxyKind | undefined {
  if (!method.startsWith("$cell_")) return undefined;
  return method === "$cell_tcp" || method === "$cell_port" || method === "$cell_exposed" ? "tcp" : "http";
}

/** Whether a method carries one HTTP request, as opposed to a WebSocket or a TCP connection. */
export function isHttpRequest(method: string): boolean {
  return proxyKindOf(method) === "http" && method !== "$cell_websocket";
}

/**
 * Returns the number of HTTP body or TCP bytes in a proxy method's item. 0 for a WebSocket message, which must not be
 * split.
 */
export function bodyBytesOf(item: unknown): number {
  if (item instanceof Uint8Array) return item.length;
  return isResponsePart(item) ? item.bytes.length : 0;
}

/**
 * Splits an item with more than `bytesMax` bytes into two, the first with `bytesMax`. A smaller item is returned as the
 * only element.
 */
export function splitProxyItem(item: unknown, bytesMax: number): unknown[] {
  if (bodyBytesOf(item) <= bytesMax) return [item];
  if (item instanceof Uint8Array) return [item.subarray(0, bytesMax), item.subarray(bytesMax)];
  const { bytes, isLast } = item as ResponsePart;
  return [
    { ...item as ResponsePart, bytes: bytes.subarray(0, bytesMax), isLast: false },
    { bytes: bytes.subarray(bytesMax), isLast },
  ];
}

/** A part of an HTTP response. The first part also has the headers. */
interface ResponsePart {
  readonly bytes: Uint8Array;
  readonly isLast: boolean;
}

function isResponsePart(item: unknown): item is ResponsePart {
  const part = item as Partial<ResponsePart> | null | undefined;
  return part?.isLast !== undefined && part.bytes instanceof Uint8Array;
}
