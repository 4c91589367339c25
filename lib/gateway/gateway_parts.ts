import { serveCatalog } from "./catalog/mod.ts";
import type { GatewayPart } from "./gateway.ts";
import { serveHttp } from "./http/mod.ts";
import { observeCluster } from "./observe_cluster.ts";

/** The parts in the order of their start. `serveHttp` is the last: routes cannot be added after the first request. */
export const GATEWAY_PARTS: readonly GatewayPart[] = [
  serveCatalog,
  observeCluster,
  serveHttp,
];
