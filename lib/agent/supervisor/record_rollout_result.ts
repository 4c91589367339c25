import { ALWAYS_ALL, type DeployedServices } from "../deployed/mod.ts";
import type { Effect } from "../core/mod.ts";
import type { StateStore } from "../state/mod.ts";

type Limit = Extract<Effect, { kind: "limit" }>;
/** What the core wants recorded of a candidate, or of the number of instances. */
export type ResultEffect = Extract<Effect, { kind: "promote" | "abort" }> | Limit;

/** Makes a rollout result durable. False when something else was asked for meanwhile; throws what the store throws. */
export function recordRolloutResult(result: ResultEffect, deployed: DeployedServices, store: StateStore): boolean {
  if (result.kind === "limit") return recordLimit(result, store);
  const { kind, service, release } = result;
  if (!deployed.hasCandidate(service, release)) return false;
  // It may have been stored the last time, and only not been read.
  const stored = store.service(service);
  if (stored?.releases.find(({ number }) => number === release)?.role !== "candidate") return true;
  if (kind === "abort") store.abort(service, release, result.reason);
  else {
    store.atomically(() => {
      store.promote(service, release);
      // A release that came after a stop has ended it.
      if (stored.stopped) store.configure(service, { stopped: false });
    });
  }
  return true;
}

/** The minimum goes down with the number: the next deploy would raise that again. */
function recordLimit({ service, replicas }: Limit, store: StateStore): boolean {
  const stored = store.service(service);
  if (stored === undefined || stored.replicas < replicas) return false;
  const minReplicas = stored.minReplicas === ALWAYS_ALL ? ALWAYS_ALL : Math.min(stored.minReplicas, replicas);
  if (stored.earlier.beforeTrial === undefined) store.configure(service, { replicas, minReplicas });
  else store.configureTrial(service, { replicas, minReplicas });
  return true;
}
