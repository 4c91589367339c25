import { MINUTE } from "../../base/mod.ts";
import type { ServiceReconciler } from "./service_reconciler.ts";
import type { Slot } from "./slot.ts";

/** An instance that is one too many may take this long to finish its calls. */
export const EXTENDED_DRAIN_MS_MAX = 15 * MINUTE;

/**
 * Whether a draining instance may go on with its calls: it is only one too many, and no stop, swap or restart waits for its
 * end. `isScaledAway`: the service runs on in the cluster, even if it is removed here.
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
