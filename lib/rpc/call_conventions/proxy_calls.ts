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
