import { SECOND } from "../../../base/mod.ts";

/** The fraction of a caller's calls that retries and hedges may add. */
export const RETRY_SHARE = 0.2;
/** The rate of retries that is always allowed, so that a caller with few calls can also retry. */
export const RETRIES_PER_SECOND_MIN = 10;
/** The capacity of the bucket. A larger one allows a longer burst of retries when a healthy service begins to fail. */
export const RETRY_TOKENS_MAX = 100;

/**
 * The period over which the larger of the two allowances applies. Compared call by call, both would add tokens in turn.
 */
const PERIOD_MS = 10 * SECOND;

/** The token bucket that one caller's retries and hedges for one service share. Calls fill it, and so does time. */
export class RetryBudget {
  /** The tokens when the period began, less those taken since. */
  #tokens: number = RETRIES_PER_SECOND_MIN;
  /** The calls and the time when the period began. The first tokens are an advance on the first calls. */
  #calls = RETRIES_PER_SECOND_MIN / RETRY_SHARE;
  #beganAtMs: number | undefined;

  /** Takes a token if one is left. `calls` is how many first attempts the caller has made so far. */
  take(calls: number, nowMs: number): boolean {
    const passedMs = nowMs - (this.#beganAtMs ??= nowMs);
    let earned = Math.max(0, (calls - this.#calls) * RETRY_SHARE, passedMs * RETRIES_PER_SECOND_MIN / SECOND);
    if (this.#tokens + earned >= RETRY_TOKENS_MAX || Math.abs(passedMs) >= PERIOD_MS) {
      this.#tokens = Math.min(RETRY_TOKENS_MAX, this.#tokens + earned);
      [earned, this.#calls, this.#beganAtMs] = [0, calls, nowMs];
    }
    if (this.#tokens + earned < 1) return false;
    this.#tokens--;
    return true;
  }
}
