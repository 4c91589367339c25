import { QUICK_FAILURE_MS } from "./crash_loop.ts";
import type { Service } from "./service.ts";
import type { Slot } from "./slot.ts";
import type { ScalingView } from "./view.ts";

/** The facts of a service that the autoscaler needs. */
export function scalingView({ wanted, slots, gap, trial }: Service, now: number): ScalingView {
  return {
    target: wanted.target,
    ceiling: wanted.ceiling,
    isChanging: gap.isOpen || trial.rollout !== undefined,
    // A candidate that fails is rolled back, and says nothing about the release that serves.
    isCrashLooping: wanted.active.some(({ number }) => slots.of(number).some((slot) => keepsFailing(slot, now))),
    serving: slots.all().filter(({ isUp }) => isUp).map(({ id, pid, release, isStale, upSince }) => (
      { number: id.number, pid: pid!, release, isStale, upMs: now - upSince! }
    )),
  };
}

/** True from the second quick failure in a row until a process has outlived the time of a quick failure. */
function keepsFailing({ failures, upSince }: Slot, now: number): boolean {
  return failures >= 2 && (upSince === undefined || now - upSince < QUICK_FAILURE_MS);
}
