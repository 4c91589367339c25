import { SECOND } from "./unit_constants.ts";

/** A rate limiter that holds up to `burst` tokens and gains `perSecond` tokens each second. */
export class TokenBucket {
  #tokens: number;

  /** The bucket starts full at `filledAtMs`. All calls must use the same clock. */
  constructor(private readonly perSecond: number, private readonly burst: number, private filledAtMs: number) {
    this.#tokens = burst;
  }

  /** Whether a token is available. A clock that jumps back adds no tokens. */
  hasToken(nowMs: number): boolean {
    const passedMs = Math.max(nowMs - this.filledAtMs, 0);
    this.filledAtMs = nowMs;
    this.#tokens = Math.min(this.burst, this.#tokens + passedMs * this.perSecond / SECOND);
    return this.#tokens >= 1;
  }

  /** Takes a token. Returns false if none is available. */
  take(nowMs: number): boolean {
    if (!this.hasToken(nowMs)) return false;
    this.#tokens--;
    return true;
  }
}
