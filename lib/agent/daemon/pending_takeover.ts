import type { Fleet, Plan } from "../../fleet/mod.ts";

/** Returns the plans of the cluster's `exactly-one` services that should be running. */
export function leasedPlans({ view }: Fleet): Plan[] {
  if (view === undefined) return [];
  return view.names().flatMap((name) => view.plan(name) ?? [])
    .filter(({ size, releases }) => size.keep === "exactly-one" && !size.isStopped && releases.length > 0);
}

/**
 * Whether a node is about to get a service's lease from the store. A service does not count if it has failed, if no
 * node can take it, or if it has its lease and only needs to start.
 */
export function hasPendingTakeover(fleet: Fleet): boolean {
  const { view } = fleet;
  if (view === undefined || view.isInMinority) return false;
  return leasedPlans(fleet).some((plan) =>
    !plan.reports.values().some(({ isFresh, status }) => isFresh && (status.hasLease || status.up > 0)) &&
    view.report(plan).service.holders.some(({ state }) => state === "waiting" || state === "starting")
  );
}
