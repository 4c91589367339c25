import { MINUTE, SECOND } from "../../../base/mod.ts";

/**
 * The number of consecutive failures that open a breaker. With fewer, one caller's bad input would eject instances;
 * with more, more calls fail first.
 */
export const FAILURES_TO_OPEN = 5;
/** How long a breaker stays open at first. The time doubles after each failed trial. */
export const OPEN_FIRST_MS = 30 * SECOND;
/** The longest time that a breaker stays open. */
export const OPEN_MS_MAX = 5 * MINUTE;
/** Where most instances fail at once, a breaker is open only this long: they will recover together. */
export const OPEN_SHARED_MS = 1 * SECOND;
/** Each opening is shortened by a random part up to this share, so that callers do not all return at once. */
export const OPEN_JITTER = 0.2;

/** Why an instance gets no calls. */
export type EjectionReason = "failures in a row" | "low success rate" | "high latency";

/**
 * One caller's circuit breaker for one instance.
 *
 *     closed ──failures in a row, or an outlier──▶ open ──time is over──▶ half-open ──the trial succeeds──▶ closed
 *                                                    ▲─────────the trial fails─────────┘
 */
export class CircuitBreaker {
  state: "closed" | "open" | "half-open" = "closed";
  /** Why the breaker opened; undefined while it is closed. */
  reason: EjectionReason | undefined = undefined;
  /** When an open breaker becomes half-open. */
  openUntilMs = 0;
  /** The number of times that the breaker has opened. */
  openings = 0;
  #failures = 0;
  #nextOpenMs = OPEN_FIRST_MS;

  /** A call succeeded. Returns whether that closed the breaker. */
  onSuccess(): boolean {
    this.#failures = 0;
    if (this.state !== "half-open") return false;
    this.state = "closed";
    this.reason = undefined;
    return true;
  }

  /** A call failed. Returns whether that opened the breaker. `random` is from 0 to below 1. */
  onFailure(nowMs: number, random: number, isShared = false): boolean {
    if (this.state === "open" || (++this.#failures < FAILURES_TO_OPEN && this.state === "closed")) return false;
    const nextOpenMs = this.#nextOpenMs;
    this.open("failures in a row", nowMs, random);
    if (isShared) {
      this.openUntilMs = nowMs + OPEN_SHARED_MS;
      this.#nextOpenMs = nextOpenMs;
    }
    return true;
  }

  /**
   * Opens the breaker, which ejects the instance. The back-off is reset if the instance has been healthy for
   * `OPEN_MS_MAX`.
   */
  open(reason: EjectionReason, nowMs: number, random: number): void {
    if (this.state === "closed" && nowMs - this.openUntilMs > OPEN_MS_MAX) this.#nextOpenMs = OPEN_FIRST_MS;
    this.state = "open";
    this.reason = reason;
    this.openings++;
    this.openUntilMs = nowMs + this.#nextOpenMs * (1 - OPEN_JITTER * random);
    this.#nextOpenMs = Math.min(2 * this.#nextOpenMs, OPEN_MS_MAX);
  }

  /** Makes the breaker half-open when its time is over, or when the clock has jumped back. */
  tick(nowMs: number): void {
    const leftMs = this.openUntilMs - nowMs;
    if (this.state === "open" && (leftMs <= 0 || leftMs > OPEN_MS_MAX)) this.state = "half-open";
  }
}
