import type { ServerLimits } from "./call_limits.ts";

/**
 * What a proxy method carries (`lib/service/proxy_protocol`). The calls of such a method differ from other streams:
 *
 * - A caller that leaves is no error, and neither is a drain that ends a call which has its first item.
 * - The latency of an HTTP call is the time to its first item, which has the head of the response.
 * - The error of an HTTP call concerns one route. The server does not log it, and a balancer does not blame the instance.
 */
export type ProxyKind = "http" | "tcp";

/** The limits of a server with proxy methods. One gateway has a call for each open WebSocket, all on one connection. */
export const PROXY_LIMITS: Partial<ServerLimits> = { connectionCallsMax: 32 * 1024, callsMax: 64 * 1024 };

/** Undefined for a typed method. */
export function proxyKindOf(method: string): ProxyKind | undefined {
  return method === "$cell_tcp" ? "tcp" : method.startsWith("$cell_") ? "http" : undefined;
}

/** The bytes of a body or a TCP connection in an item of a proxy method. 0 for a message of a WebSocket, which stays whole. */
export function bodyBytesOf(item: unknown): number {
  if (item instanceof Uint8Array) return item.length;
  return isResponsePart(item) ? item.bytes.length : 0;
}

/** The item alone if it has at most `bytesMax`; else two items that mean the same, the first with `bytesMax`. */
export function splitProxyItem(item: unknown, bytesMax: number): unknown[] {
  if (bodyBytesOf(item) <= bytesMax) return [item];
  if (item instanceof Uint8Array) return [item.subarray(0, bytesMax), item.subarray(bytesMax)];
  const { bytes, isLast } = item as ResponsePart;
  return [
    { ...item as ResponsePart, bytes: bytes.subarray(0, bytesMax), isLast: false },
    { bytes: bytes.subarray(bytesMax), isLast },
  ];
}

/** The first part of a response also has its head. */
interface ResponsePart {
  readonly bytes: Uint8Array;
  readonly isLast: boolean;
}

function isResponsePart(item: unknown): item is ResponsePart {
  const part = item as Partial<ResponsePart> | null | undefined;
  return part?.isLast !== undefined && part.bytes instanceof Uint8Array;
}
