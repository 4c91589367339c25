import type { Slot } from "./slot.ts";
import type { Slots } from "./slots.ts";
import type { Trial } from "./trial.ts";

/**
 * Whether what a slot needs may be held by a process that ends for it: one that is ending, that a restart replaces, or of
 * the release that the slot's is to replace. What any other instance holds, it cannot have at all.
 */
export function hasPredecessor(slot: Slot, slots: Slots, trial: Trial): boolean {
  return slots.all().some((other) =>
    other !== slot && other.isRunning &&
    (other.isLeaving || other.isStale || (trial.isOf(slot) && trial.areRivals(slot, other)))
  );
}

/**
 * The held slots that may run the service's code now: those whose predecessors have ended. None while any process of the
 * service is about to end, none beside a rival, and of each release no more than are wanted.
 */
export function heirs(slots: Slots, trial: Trial): Slot[] {
  const running = slots.all().filter(({ isRunning }) => isRunning);
  if (running.some(({ isLeaving }) => isLeaving)) return [];
  const found: Slot[] = [];
  for (const slot of slots.all()) {
    if (slot.phase !== "held" || slot.isLeaving) continue;
    const others = [...running, ...found];
    const peers = others.filter(({ release }) => release === slot.release).length;
    if (peers < trial.wantedOfNumber(slot.release) && !others.some((other) => trial.areRivals(slot, other))) {
      found.push(slot);
    }
  }
  return found;
}
