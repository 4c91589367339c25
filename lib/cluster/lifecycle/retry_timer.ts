import { SECOND } from "../../base/mod.ts";
import { ClockJumpDetector } from "../network/mod.ts";

/** The interval between checks for a clock jump. */
const CHECK_MS = 2 * SECOND;
/** The first and the maximum retry delay. After a boot, a VPN's address may appear a minute late. */
const RETRY_MS_MIN = 2 * SECOND;
const RETRY_MS_MAX = 10 * SECOND;

/**
 * Retries a failed operation with backoff. It retries at once when the wall clock jumps: a board without a
 * battery-backed clock starts with a wrong time, which makes every certificate invalid.
 */
export class RetryTimer {
  #timer: ReturnType<typeof setInterval> | undefined;
  #clock = new ClockJumpDetector();
  #waitedMs = 0;
  #delayMs = RETRY_MS_MIN;

  constructor(private readonly attempt: () => void) {}

  /** Schedules a retry after a failure, unless one is already scheduled. */
  later(): void {
    if (this.#timer !== undefined) return;
    this.#clock = new ClockJumpDetector();
    this.#timer = setInterval(() => this.#check(), CHECK_MS);
    this.#timer.unref();
  }

  /** Cancels retries and resets the backoff. */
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
