import { serveDashboard } from "../dashboard/mod.ts";
import type { Gateway, StartedPart } from "../context/mod.ts";
import { serveMetrics } from "../metrics/mod.ts";
import { ClusterPoller } from "../poller/mod.ts";

/** The part that serves `/metrics` and the dashboard. Both read one poller, so their figures agree. */
export function serveMonitoring(gateway: Gateway): StartedPart {
  const poller = new ClusterPoller(gateway.view, gateway.stopping);
  const metrics = serveMetrics(gateway, poller);
  serveDashboard(gateway, poller);
  poller.begin();
  return metrics;
}
