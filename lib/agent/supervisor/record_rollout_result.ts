import { ALWAYS_ALL, type DeployedServices } from "../deployed/mod.ts";
import type { Effect } from "../core/mod.ts";
import type { StateStore } from "../state/mod.ts";

type Limit = Extract<Effect, { kind: "limit" }>;
/**
 * A decision of the supervisor's core that must be stored: to promote or abort a candidate release, or to limit the
 * instance count.
 */
export type ResultEffect = Extract<Effect, { kind: "promote" | "abort" }> | Limit;

/** Stores a rollout result. Returns false if a later request has superseded it. Throws the store's errors. */
export function recordRolloutResult(result: ResultEffect, deployed: DeployedServices, store: StateStore): boolean {
  if (result.kind === "limit") return recordLimit(result, store);
  const { kind, service, release } = result;
  if (!deployed.hasCandidate(service, release)) return false;
  // Check the store as well as the cache in `deployed`. An earlier attempt may have stored the result and then failed
  // to update the cache.
  const stored = store.service(service);
  if (stored?.releases.find(({ number }) => number === release)?.role !== "candidate") return true;
  if (kind === "abort") store.abort(service, release, result.reason);
  else {
    store.atomically(() => {
      store.promote(service, release);
      // If the release was deployed to a stopped service, the service no longer counts as stopped once the release is
      // promoted.
      if (stored.stopped) store.configure(service, { stopped: false });
    });
  }
  return true;
}

/** Stores a lower instance count. The minimum is lowered too, or the next deploy would raise the count again. */
function recordLimit({ service, replicas }: Limit, store: StateStore): boolean {
  const stored = store.service(service);
  if (stored === undefined || stored.replicas < replicas) return false;
  const minReplicas = stored.minReplicas === ALWAYS_ALL ? ALWAYS_ALL : Math.min(stored.minReplicas, replicas);
  if (stored.earlier.beforeTrial === undefined) store.configure(service, { replicas, minReplicas });
  else store.configureTrial(service, { replicas, minReplicas });
  return true;
}
