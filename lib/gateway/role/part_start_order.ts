import { serveCatalog } from "../catalog/mod.ts";
import type { Gateway, GatewayPart, StartedPart } from "../context/mod.ts";
import { serveDashboard, serveForms, serveRuns, serveTraces } from "../dashboard/mod.ts";
import { serveHttp } from "../http/mod.ts";
import { serveMetrics } from "../metrics/mod.ts";
import { ClusterPoller } from "../poller/mod.ts";

/** The parts in the order of their start. `serveRequests` is the last: routes cannot be added after the first request. */
export const GATEWAY_PARTS: readonly GatewayPart[] = [
  serveCatalog,
  serveMonitoring,
  serveForms,
  serveRequests,
];

/** The part that serves `/metrics` and the dashboard. Both read one poller, so their figures agree. */
function serveMonitoring(gateway: Gateway): StartedPart {
  const poller = new ClusterPoller(gateway.view, gateway.stopping);
  const metrics = serveMetrics(gateway, poller);
  const dashboard = serveDashboard(gateway, poller);
  serveTraces(gateway, poller);
  serveRuns(gateway);
  poller.begin();
  return { ...metrics, ...dashboard };
}

/** The part that opens the HTTP listener, and the public listeners of a public node. */
async function serveRequests(gateway: Gateway): Promise<StartedPart> {
  const http = await serveHttp(gateway);
  if (!gateway.settings.isPublic) return http;
  const tcp = await (await import("../public/mod.ts")).servePublic(gateway, http);
  return { ...http, busyClients: () => [...http.busyClients?.() ?? [], ...tcp.busyClients()] };
}
