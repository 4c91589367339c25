import { MINUTE } from "../../base/mod.ts";
import type { ServiceReconciler } from "./service_reconciler.ts";
import type { Slot } from "./slot.ts";

/** The maximum drain time of an instance that is stopped by scaling in. */
export const EXTENDED_DRAIN_MS_MAX = 15 * MINUTE;

/**
 * Whether a draining instance may get more time for its calls: it is only surplus, and no stop, swap or restart waits
 * for its exit. `isScaledAway` means that the service keeps running in the cluster, even if it is removed here.
 */
export function mayExtendDrain(
  { desired, slots }: ServiceReconciler,
  slot: Slot,
  isScaledAway: boolean,
  now: number,
): boolean {
  if (slot.phase !== "draining" || now >= slot.since + EXTENDED_DRAIN_MS_MAX) return false;
  if (desired.isNothing) return isScaledAway;
  const isChanging = desired.candidate !== undefined || slots.all().some(({ isStale, isHeld }) => isStale || isHeld);
  return !isChanging && desired.isKnown(slot.release);
}
