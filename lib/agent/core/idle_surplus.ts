import type { Slot } from "./slot.ts";

/**
 * Returns how many instances of each release may stop as idle, according to their last heartbeats. An instance that has
 * not reported is not idle, nor is one with a `cell exec`. Releases that run side by side share one count, so the busiest
 * release decides.
 */
export function idleSurplus(slotsByRelease: readonly (readonly Slot[])[], idleMs: number): number {
  const counts = slotsByRelease.map((slots) => slots.filter((slot) => isIdle(slot, idleMs)).length);
  return counts.length === 0 ? 0 : Math.min(...counts);
}

function isIdle(slot: Slot, idleMs: number): boolean {
  return slot.isUp && !slot.hasCommand && slot.load?.inFlight === 0 && slot.idleMs() >= idleMs;
}
