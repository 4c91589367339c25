import { HOUR } from "../../base/mod.ts";

/** A writer notes a new state within this time, so an `ageMs` may be that much too low. */
export const NOTED_WITHIN_MS: number = HOUR;

/** A state of the cluster or a generation of data. It lasts until the next one. */
export interface Dated {
  /** The date by its writer's clock, which may have been wrong. */
  readonly timeMs: number;
  /** How long the writers have run since it was written. It is never more than the time that has really passed. */
  readonly ageMs: number;
  /** Whether it is exempt from thinning. */
  readonly isMilestone?: boolean;
}

/** From the age `fromAgeMs` on, only the last state of each period stays. */
export interface Thinning {
  readonly fromAgeMs: number;
  readonly periodMs: number;
}

/**
 * Chooses what to delete from a history in the order of writing: whatever ended `keepMs` before the last entry began,
 * and whatever `thinning` drops. `thinning` is sorted by age. No date makes an entry older than its `ageMs`, and no
 * date keeps an entry from expiring.
 */
export function expiredOf<T extends Dated>(
  history: readonly T[],
  keepMs: number,
  thinning: readonly Thinning[] = [],
): T[] {
  const last = history.at(-1)!;
  const ageOf = ({ timeMs, ageMs }: T): number =>
    Math.min(ageMs, Math.max(last.timeMs - timeMs, ageMs - last.ageMs - NOTED_WITHIN_MS));
  return history.slice(0, -1).filter((entry, index) => {
    const next = history[index + 1]!;
    if (ageOf(next) >= keepMs) return true;
    const periodMs = thinning.findLast(({ fromAgeMs }) => ageOf(entry) >= fromAgeMs)?.periodMs;
    if (periodMs === undefined || entry.isMilestone) return false;
    // A clock that shows the same date after each boot puts states into one period that are far apart.
    if (entry.ageMs - next.ageMs > periodMs + NOTED_WITHIN_MS) return false;
    return Math.floor(entry.timeMs / periodMs) === Math.floor(next.timeMs / periodMs);
  });
}
