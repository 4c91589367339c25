import { WINDOW } from "./event_limits.ts";

/** An instance reserves at most this many of its slots for handlers that have none. */
export const RESERVED_SLOTS_MAX = WINDOW / 4;

/**
 * Whether a handler may have one more slot of an instance, of which all handlers have `taken` and it has `own`. One
 * slot is reserved for each handler without one, so that the backlog of a slow handler cannot shut the others out.
 */
export function hasFreeSlot(taken: number, own: number, countIdleHandlers: () => number): boolean {
  if (own === 0 || taken < WINDOW - RESERVED_SLOTS_MAX) return taken < WINDOW;
  return taken + Math.min(RESERVED_SLOTS_MAX, countIdleHandlers()) < WINDOW;
}
