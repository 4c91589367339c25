/**
 * A canary is the first wave of a roll-out. One node runs it beside the previous release, and callers on all nodes send
 * it its share of calls. Once it has passed on a node, the other waves follow as in any roll-out. If the canary's node
 * is lost, the next node becomes the first wave and restarts the observation.
 */
import { SECOND } from "../../base/mod.ts";
import type { Plan } from "./service_plan.ts";
import type { Canary, LocalState } from "./supervisor_interface.ts";

/**
 * How long a node observes a new release beside the previous release if `--observe` is not given, and in the waves
 * after a canary.
 */
export const OBSERVE_MS_DEFAULT: number = 2 * SECOND;

/** The canary of a service, until it has passed on a node or has failed. */
export function canaryOf({ code, trial, releases: [, replaces], reports }: Plan): Canary | undefined {
  if (code.canary === undefined || trial === undefined || replaces === undefined) return undefined;
  const hasPassed = reports.values().some(({ status }) => status.isHeld && status.release === trial.id);
  return hasPassed ? undefined : { share: code.canary, release: trial, replaces };
}

/**
 * Reports whether `cell stop` has interrupted a canary. All nodes keep the previous release, and the canary restarts
 * when the service starts.
 */
export function isCanaryStopped(plan: Plan): boolean {
  return plan.size.isStopped && canaryOf(plan) !== undefined;
}

/** Returns how long a node that starts the new release now must run it beside the old one before promoting it. */
export function observeMsOf(plan: Plan): number {
  const { canary, observeMs } = plan.code;
  return canary === undefined || canaryOf(plan) !== undefined ? observeMs : Math.min(observeMs, OBSERVE_MS_DEFAULT);
}

/**
 * Reports whether a node must start the previous release before it starts the canary. Without that baseline the canary
 * would pass unobserved, and callers would treat it as a normal instance. If the previous release fails on the node,
 * the node does not wait for it.
 */
export function lacksBaseline({ release, replaces }: Canary, local: LocalState | undefined): boolean {
  if (local?.active === release.id) return false;
  if (local === undefined || local.isHeldBack) return true;
  const isReady = local.active === replaces.id && (local.up > 0 || local.failure !== undefined);
  return local.candidate !== release.id && !isReady;
}
