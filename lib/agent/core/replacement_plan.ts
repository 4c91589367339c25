import type { Slot } from "./slot.ts";
import { firstToStop } from "./scale_down_order.ts";

/**
 * The fraction of the instances that a rolling restart replaces at once: few on a small board, several in a large
 * service.
 */
const SURGE_SHARE = 0.25;

/** The next step that brings the slots of one release toward the desired count. */
export interface ReplacementPlan {
  /** How many slots to add. */
  readonly create: number;
  readonly leave: readonly Slot[];
}

/**
 * Plans how many slots (places for one process) of a release to add and which to stop, so that `wanted` fresh slots
 * remain. Stale slots, which a rolling restart has marked, are replaced a few at a time. One may stop only when more
 * than `wanted` are up, so the serving count never drops, and the stale slots stay if the fresh ones do not come up.
 * The exception is a held fresh slot, whose process must wait for a stale one to exit: then as many stale slots stop
 * first as would otherwise be added.
 */
export function planReplacement(slots: readonly Slot[], wanted: number): ReplacementPlan {
  if (wanted === 0) return { create: 0, leave: slots };
  const stale = slots.filter(({ isStale }) => isStale);
  const fresh = slots.filter(({ isStale }) => !isStale);
  const surplus = firstToStop(fresh, fresh.length - wanted);
  if (stale.length === 0) return { create: Math.max(0, wanted - fresh.length), leave: surplus };

  const useless = stale.filter(({ isUp }) => !isUp);
  const standing = stale.filter(({ isUp }) => isUp);
  const staying = fresh.filter((slot) => !surplus.includes(slot));
  const spare = standing.length + staying.filter(({ isUp, hasSettled }) => isUp && hasSettled).length - wanted;
  const held = staying.filter(({ phase }) => phase === "held").length;
  const replaced = firstToStop(standing, Math.max(spare, spare + Math.min(held, surge(wanted))));
  const leave = [...surplus, ...useless, ...replaced];
  const headroom = wanted + surge(wanted) - (slots.length - leave.length);
  return { create: Math.max(0, Math.min(wanted - fresh.length, headroom)), leave };
}

/** The release that has taken the place of others. */
export interface Successor {
  readonly number: number;
  /** The release's slots that are not leaving. */
  readonly slots: readonly Slot[];
  /** The release's desired instance count. */
  readonly target: number;
}

/**
 * Returns the slots of retired releases that may stop: all except those that cover for successor slots that are still
 * starting.
 */
export function slotsToRetire(retired: readonly Slot[], { number, slots, target }: Successor): Slot[] {
  const areComing = slots.every((slot) => slot.isUp || slot.isPromising);
  const missing = target - slots.filter(({ isUp }) => isUp).length;
  // Only slots of older releases keep serving while the successor starts. A retired release that is newer than the
  // successor comes from an aborted deploy, so its slots stop at once.
  const older = retired.filter((slot) => slot.isUp && slot.release < number);
  const leaving = new Set(firstToStop(older, older.length - (areComing ? Math.max(0, missing) : 0)));
  return retired.filter((slot) => !older.includes(slot) || leaving.has(slot));
}

function surge(wanted: number): number {
  return Math.max(1, Math.floor(wanted * SURGE_SHARE));
}
