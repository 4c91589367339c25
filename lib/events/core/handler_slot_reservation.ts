import { WINDOW } from "./event_limits.ts";

/** An instance reserves at most this many of its slots for handlers that have none. */
export const RESERVED_SLOTS_MAX = WINDOW / 4;

/**
 * Whether a handler may take another slot of an instance. All handlers together use `taken` slots, and this handler
 * uses `own`. One slot is reserved for each idle handler, so that a slow handler's backlog cannot starve the others.
 */
export function hasFreeSlot(taken: number, own: number, countIdleHandlers: () => number): boolean {
  if (own === 0 || taken < WINDOW - RESERVED_SLOTS_MAX) return taken < WINDOW;
  return taken + Math.min(RESERVED_SLOTS_MAX, countIdleHandlers()) < WINDOW;
}
