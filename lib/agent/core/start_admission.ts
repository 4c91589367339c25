import type { Slot } from "./slot.ts";

/** A slot that is due to start, and its priority. */
export interface Candidate {
  readonly slot: Slot;
  /** Whether the slot's service has no instance up, and is a role or has a waiting caller. */
  readonly isAwaited: boolean;
  /** Whether `isAwaited` holds and no instance of the service is starting either. */
  readonly isUrgent: boolean;
}

/**
 * Returns the slots that may start now: first those that a caller waits for, then those that have been due longest. No
 * slot starves, because each start ends after its `startTimeoutMs` and the queue is in order of arrival.
 *
 * One slot of every urgent service starts even beyond `startingMax`. Otherwise services that call it while they start
 * could fill all places and deadlock.
 */
export function admit(candidates: Candidate[], starting: number, startingMax: number): Slot[] {
  if (candidates.length === 0) return [];
  const free = Math.max(0, startingMax - starting);
  const ranked = candidates.toSorted((a, b) =>
    Number(b.isAwaited) - Number(a.isAwaited) || a.slot.startAt - b.slot.startAt || a.slot.id.number - b.slot.id.number
  );
  const served = new Set<string>();
  return ranked.filter(({ slot: { id }, isUrgent }, index) => {
    const isAdmitted = index < free || (isUrgent && !served.has(id.service));
    if (isAdmitted) served.add(id.service);
    return isAdmitted;
  }).map(({ slot }) => slot);
}
