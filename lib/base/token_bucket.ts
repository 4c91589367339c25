import { SECOND } from "./unit_constants.ts";

/** Lets `burst` things happen at once, and `perSecond` more every second. */
export class TokenBucket {
  #tokens: number;

  /** Full at `filledAtMs`, by the clock that all calls use. */
  constructor(private readonly perSecond: number, private readonly burst: number, private filledAtMs: number) {
    this.#tokens = burst;
  }

  /** Whether one is left. A clock that goes back adds nothing. */
  hasToken(nowMs: number): boolean {
    const passedMs = Math.max(nowMs - this.filledAtMs, 0);
    this.filledAtMs = nowMs;
    this.#tokens = Math.min(this.burst, this.#tokens + passedMs * this.perSecond / SECOND);
    return this.#tokens >= 1;
  }

  /** Takes one, if one is left. */
  take(nowMs: number): boolean {
    if (!this.hasToken(nowMs)) return false;
    this.#tokens--;
    return true;
  }
}
