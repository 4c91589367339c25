import { SECOND } from "../../base/mod.ts";
import { ClockJumpDetector } from "../network/mod.ts";

/** Between two checks of the clock. */
const CHECK_MS = 2 * SECOND;
/** Between two attempts, at first and at most. After a boot, the address of a VPN may come a minute late. */
const RETRY_MS_MIN = 2 * SECOND;
const RETRY_MS_MAX = 10 * SECOND;

/**
 * Tries again what has failed, ever less often. When the time of day jumps, it tries at once: a board without a battery clock
 * starts with a wrong one, by which every certificate is too young or too old.
 */
export class RetryTimer {
  #timer: ReturnType<typeof setInterval> | undefined;
  #clock = new ClockJumpDetector();
  #waitedMs = 0;
  #delayMs = RETRY_MS_MIN;

  constructor(private readonly attempt: () => void) {}

  /** It has failed, perhaps not for the first time. */
  later(): void {
    if (this.#timer !== undefined) return;
    this.#clock = new ClockJumpDetector();
    this.#timer = setInterval(() => this.#check(), CHECK_MS);
    this.#timer.unref();
  }

  /** It has succeeded, or is not wanted any more. */
  stop(): void {
    clearInterval(this.#timer);
    this.#timer = undefined;
    this.#waitedMs = 0;
    this.#delayMs = RETRY_MS_MIN;
  }

  #check(): void {
    this.#waitedMs += CHECK_MS;
    if (this.#clock.check() === 0 && this.#waitedMs < this.#delayMs) return;
    this.#waitedMs = 0;
    this.#delayMs = Math.min(2 * this.#delayMs, RETRY_MS_MAX);
    this.attempt();
  }
}
