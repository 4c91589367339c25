import type { Slot } from "./slot.ts";

/**
 * Returns the `count` slots to stop first: slots that are not up, then those without a call or a `cell exec`, then
 * the slowest, the least busy, and the highest number.
 */
export function firstToStop(slots: readonly Slot[], count: number): Slot[] {
  if (count <= 0) return [];
  const ranked = slots.toSorted((a, b) =>
    rank(a) - rank(b) || Number(isBusy(a)) - Number(isBusy(b)) || b.latencyMs - a.latencyMs ||
    b.idleMs() - a.idleMs() ||
    (a.load?.inFlight ?? 0) - (b.load?.inFlight ?? 0) ||
    b.id.number - a.id.number
  );
  return ranked.slice(0, count);
}

function isBusy({ load, hasCommand }: Slot): boolean {
  return (load?.inFlight ?? 0) > 0 || hasCommand;
}

function rank(slot: Slot): number {
  if (!slot.hasProcess) return 0;
  // Stop a process last if it holds an exclusive resource, such as a port, that another instance failed to get. The
  // other instances may still fail for lack of that resource.
  if (slot.ownsResource) return 3;
  return slot.isUp ? 2 : 1;
}
