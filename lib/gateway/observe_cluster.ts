import { serveDashboard } from "./dashboard/mod.ts";
import type { Gateway, StartedPart } from "./gateway.ts";
import { serveMetrics } from "./metrics/mod.ts";
import { Survey } from "./survey/mod.ts";

/** The part that serves `/metrics` and the dashboard. Both read one survey, so their figures agree. */
export function observeCluster(gateway: Gateway): StartedPart {
  const survey = new Survey(gateway.view, gateway.stopping);
  const metrics = serveMetrics(gateway, survey);
  serveDashboard(gateway, survey);
  survey.begin();
  return metrics;
}
