import { MINUTE, SECOND } from "../../../base/mod.ts";

/** So many failures in a row open a breaker. Fewer eject instances for one caller's bad input; more cost failed calls. */
export const FAILURES_TO_OPEN = 5;
/** A breaker stays open this long at first, and twice as long after each failed trial... */
export const OPEN_FIRST_MS = 30 * SECOND;
/** ...up to this. */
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
  /** Of a breaker that is not closed. */
  reason: EjectionReason | undefined = undefined;
  /** When an open breaker becomes half-open. */
  openUntilMs = 0;
  /** How often it has opened. */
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
    if (isShared) [this.openUntilMs, this.#nextOpenMs] = [nowMs + OPEN_SHARED_MS, nextOpenMs];
    return true;
  }

  /** Ejects the instance. An instance that has behaved for `OPEN_MS_MAX` begins with the shortest time again. */
  open(reason: EjectionReason, nowMs: number, random: number): void {
    if (this.state === "closed" && nowMs - this.openUntilMs > OPEN_MS_MAX) this.#nextOpenMs = OPEN_FIRST_MS;
    this.state = "open";
    this.reason = reason;
    this.openings++;
    this.openUntilMs = nowMs + this.#nextOpenMs * (1 - OPEN_JITTER * random);
    this.#nextOpenMs = Math.min(2 * this.#nextOpenMs, OPEN_MS_MAX);
  }

  /** Lets time pass. A clock that went back ends the opening rather than prolonging it. */
  tick(nowMs: number): void {
    const leftMs = this.openUntilMs - nowMs;
    if (this.state === "open" && (leftMs <= 0 || leftMs > OPEN_MS_MAX)) this.state = "half-open";
  }
}
