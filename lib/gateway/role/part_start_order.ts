import { serveCatalog } from "../catalog/mod.ts";
import type { GatewayPart } from "../context/mod.ts";
import { serveHttp } from "../http/mod.ts";
import { serveMonitoring } from "./serve_monitoring.ts";

/** The parts in the order of their start. `serveHttp` is the last: routes cannot be added after the first request. */
export const GATEWAY_PARTS: readonly GatewayPart[] = [
  serveCatalog,
  serveMonitoring,
  serveHttp,
];
