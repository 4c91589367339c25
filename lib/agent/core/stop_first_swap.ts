import type { Slot } from "./slot.ts";
import type { SlotTable } from "./slot_table.ts";
import type { CandidateTrial } from "./candidate_trial.ts";

/**
 * Whether a running process will exit to make way for `slot`: one that is leaving, is stale, or belongs to a release
 * that the slot's release replaces. The resources of any other instance never become free.
 */
export function hasPredecessor(slot: Slot, slots: SlotTable, trial: CandidateTrial): boolean {
  return slots.all().some((other) =>
    other !== slot && other.isRunning &&
    (other.isLeaving || other.isStale || (trial.isOf(slot) && trial.isReplacementPair(slot, other)))
  );
}

/**
 * Returns the held slots, whose processes wait to run the service's code, that may now proceed. A slot keeps waiting
 * while any process of the service is about to exit, while a release that it replaces or that replaces it runs, or
 * while its own release has enough instances.
 */
export function slotsToProceed(slots: SlotTable, trial: CandidateTrial): Slot[] {
  const running = slots.all().filter(({ isRunning }) => isRunning);
  if (running.some(({ isLeaving }) => isLeaving)) return [];
  const found: Slot[] = [];
  for (const slot of slots.all()) {
    if (slot.phase !== "held" || slot.isLeaving) continue;
    const others = [...running, ...found];
    const peers = others.filter(({ release }) => release === slot.release).length;
    if (peers < trial.wantedOfNumber(slot.release) && !others.some((other) => trial.isReplacementPair(slot, other))) {
      found.push(slot);
    }
  }
  return found;
}
