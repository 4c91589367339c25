import { QUICK_FAILURE_MS } from "./crash_loop.ts";
import type { ServiceReconciler } from "./service_reconciler.ts";
import type { Slot } from "./slot.ts";
import type { ScalingView } from "./status_view_types.ts";

/** The facts of a service that the autoscaler needs. */
export function scalingView({ desired, slots, downtime, trial }: ServiceReconciler, now: number): ScalingView {
  return {
    target: desired.target,
    ceiling: desired.ceiling,
    isChanging: downtime.isOpen || trial.rollout !== undefined,
    // Check only the active releases. A new release that crashes during its roll-out is rolled back, and does not show
    // that the active release is unhealthy.
    isCrashLooping: desired.active.some(({ number }) => slots.of(number).some((slot) => keepsFailing(slot, now))),
    serving: slots.all().filter(({ isUp }) => isUp).map(({ id, pid, release, isStale, upSince }) => (
      { number: id.number, pid: pid!, release, isStale, upMs: now - upSince! }
    )),
  };
}

/**
 * Whether a slot has failed at least twice in a row soon after starting, and has not been up for `QUICK_FAILURE_MS`
 * since.
 */
function keepsFailing({ failures, upSince }: Slot, now: number): boolean {
  return failures >= 2 && (upSince === undefined || now - upSince < QUICK_FAILURE_MS);
}
