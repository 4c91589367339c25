import { SECOND, toCellError } from "../../base/mod.ts";
import type { Failure } from "../core/mod.ts";
import { ALWAYS_ALL, type DeployedServices } from "../deployed/mod.ts";
import type { StateStore } from "../../state/mod.ts";
import type { EffectOf, Supervision } from "./supervision.ts";

/** The retry delay after a rollout result could not be stored, as on a full disk. */
const STORE_RETRY_MS = 5 * SECOND;

type Limit = EffectOf<"limit">;
/**
 * A decision of the supervisor's core that must be stored: to promote or abort a candidate release, or to limit the
 * instance count.
 */
type ResultEffect = EffectOf<"promote" | "abort"> | Limit;

/** Stores a rollout result, and only then passes the new spec to the core. */
export function settleRollout(supervisor: Supervision, effect: ResultEffect): void {
  const { deployed, options } = supervisor;
  const { service } = effect;
  const advice = effect.kind === "abort"
    ? supervisor.beforeRelease?.adviceAfterSuccess(service, effect.release)
    : undefined;
  const tried = effect.kind === "abort" && deployed.release(service, effect.release);
  try {
    if (!recordRolloutResult(effect, deployed, options.store)) return;
    const undone = deployed.failureOf(service);
    supervisor.reload(service);
    // Restore the failure that `reload` cleared: a release may be promoted with fewer instances than its deploy
    // requested.
    if (undone !== undefined) deployed.failed(service, undone);
  } catch (error) {
    const seconds = STORE_RETRY_MS / SECOND;
    options.log(`error: ${service}: ${toCellError(error).message}; trying again in ${seconds} s`);
    setTimeout(() => supervisor.apply([effect]), STORE_RETRY_MS).unref();
    return;
  }
  if (effect.kind === "promote") supervisor.stalls.forget(service);
  else recordFailure(supervisor, service, effect, advice);
  if (effect.kind === "abort" && tried) options.onAborted?.(service, tried, effect);
}

/**
 * Persists the service's `swap` setting, which says whether old instances stop before new ones start. The core has
 * already switched to the new value.
 */
export function rememberSwap(supervisor: Supervision, { service, swap }: EffectOf<"remember">): void {
  if (supervisor.deployed.get(service) === undefined) return;
  supervisor.options.store.configure(service, { swap });
  supervisor.deployed.refresh(service);
}

/** Records a failed change. It reads the log now, because the failed instance may be restarted soon. */
export function recordFailure(supervisor: Supervision, service: string, failure: Failure, advice?: string): void {
  supervisor.stalls.onFailure(service);
  const error = supervisor.errors.ofFailure("ABORTED", service, failure);
  if (advice !== undefined) {
    error.message += `\n${advice}`;
    supervisor.options.log(`${service}: ${advice}`);
  }
  supervisor.deployed.failed(service, error);
}

/** Stores a rollout result. Returns false if a later request has superseded it. Throws the store's errors. */
function recordRolloutResult(result: ResultEffect, deployed: DeployedServices, store: StateStore): boolean {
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
