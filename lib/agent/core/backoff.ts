import { backoffMs, MS, SECOND } from "../../base/mod.ts";

/** The first restart delay. It is short, because most failures do not repeat and callers are waiting. */
export const BACKOFF_MS_MIN = 100 * MS;
/** The maximum restart delay. It bounds how long a service stays down after the cause of its failure is fixed. */
export const BACKOFF_MS_MAX = 30 * SECOND;

/**
 * Returns the restart delay after `failures` consecutive failures (at least 1). It doubles from `BACKOFF_MS_MIN` to
 * `BACKOFF_MS_MAX`. Jitter takes off up to half, so that instances that failed together do not start together.
 *
 * @param random a number in [0, 1)
 */
export function restartWaitMs(failures: number, random: number): number {
  return backoffMs(failures, BACKOFF_MS_MIN, BACKOFF_MS_MAX) * (0.5 + random / 2);
}
