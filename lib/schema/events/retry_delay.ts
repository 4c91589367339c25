import { backoffMs, MINUTE, SECOND } from "../../base/mod.ts";

/** The delay before the first retry. It doubles with each retry, up to `RETRY_MS_MAX`. */
const RETRY_MS_FIRST = 1 * SECOND;
export const RETRY_MS_MAX: number = 5 * MINUTE;
/** The maximum random deviation of a retry delay, as a fraction. */
const JITTER = 0.2;

/** The wait before the retry that follows the `failures`-th failure. `chance` is in [0, 1). */
export function retryDelayMs(failures: number, chance: number): number {
  const plainMs = backoffMs(failures, RETRY_MS_FIRST, RETRY_MS_MAX);
  return Math.min(RETRY_MS_MAX, plainMs * (1 + JITTER * (2 * chance - 1)));
}
