import { WINDOW } from "./event_limits.ts";

/**
 * The maximum number of an instance's `WINDOW` concurrency slots that are reserved for handlers with no running event.
 */
export const RESERVED_SLOTS_MAX = WINDOW / 4;

/**
 * Whether a handler may take another slot of an instance. All handlers together use `taken` slots, and this handler
 * uses `own`. One slot is reserved for each idle handler, so that a slow handler's backlog cannot starve the others.
 */
export function hasFreeSlot(taken: number, own: number, countIdleHandlers: () => number): boolean {
  if (own === 0 || taken < WINDOW - RESERVED_SLOTS_MAX) return taken < WINDOW;
  return taken + Math.min(RESERVED_SLOTS_MAX, countIdleHandlers()) < WINDOW;
}
