/**
 * A canary is the first wave of a roll-out. Its node runs it beside the release before, and the callers of all nodes give it
 * its share. Once it has passed on a node, the other waves follow as in any roll-out. If its node is lost, the next node
 * becomes the first wave and begins the observation again.
 */
import { SECOND } from "../../../base/mod.ts";
import type { Release } from "./record_types.ts";
import type { Plan } from "./service_plan.ts";
import type { LocalState } from "./supervisor_interface.ts";

/** How long a node watches a new release beside the one before: without `--observe`, and in the waves after a canary. */
export const OBSERVE_MS_DEFAULT: number = 2 * SECOND;

/** A release that gets only a share of the cluster's calls. */
export interface Canary {
  readonly share: number;
  readonly release: Release;
  readonly replaces: Release;
}

/** The canary of a service, until it has passed on a node or has failed. */
export function canaryOf({ code, trial, releases: [, replaces], reports }: Plan): Canary | undefined {
  if (code.canary === undefined || trial === undefined || replaces === undefined) return undefined;
  const hasPassed = reports.values().some(({ status }) => status.isHeld && status.release === trial.id);
  return hasPassed ? undefined : { share: code.canary, release: trial, replaces };
}

/** Whether `cell stop` has interrupted a canary. All nodes keep the release before, and the canary begins again at the start. */
export function isCanaryStopped(plan: Plan): boolean {
  return plan.size.isStopped && canaryOf(plan) !== undefined;
}

/** How long a node that begins the release on trial now watches it. */
export function observeMsOf(plan: Plan): number {
  const { canary, observeMs } = plan.code;
  return canary === undefined || canaryOf(plan) !== undefined ? observeMs : Math.min(observeMs, OBSERVE_MS_DEFAULT);
}

/**
 * Whether a node has to start the release before the canary first. Without it the canary would pass unobserved, and callers
 * would take it for a usual instance. A node on which that release fails does not wait for it.
 */
export function lacksBaseline({ release, replaces }: Canary, local: LocalState | undefined): boolean {
  if (local?.active === release.id) return false;
  if (local === undefined || local.isHeldBack) return true;
  const isReady = local.active === replaces.id && (local.up > 0 || local.failure !== undefined);
  return local.candidate !== release.id && !isReady;
}
