import { WINDOW } from "./event_limits.ts";

/** An instance keeps at most this many of its places for handlers that have none. */
export const KEPT_PLACES_MAX = WINDOW / 4;

/**
 * Whether a handler may have one more place of an instance, of which all handlers have `taken` and it has `own`. One place is
 * kept for each handler without one, so that the backlog of a slow handler cannot shut the others out.
 */
export function hasPlace(taken: number, own: number, countIdleHandlers: () => number): boolean {
  if (own === 0 || taken < WINDOW - KEPT_PLACES_MAX) return taken < WINDOW;
  return taken + Math.min(KEPT_PLACES_MAX, countIdleHandlers()) < WINDOW;
}
