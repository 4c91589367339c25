import { SECOND } from "../../base/mod.ts";

/** The maximum wait before a message is retransmitted. */
const WAIT_MS_MAX = 30 * SECOND;

/**
 * Decides when a leader considers an unanswered message lost. The wait doubles with each retransmission, because
 * repeating large messages early only makes a slow link slower.
 */
export class RetransmitTimer {
  #waitMs: number;
  #sinceMs = Infinity;

  constructor(private readonly waitMsMin: number) {
    this.#waitMs = waitMsMin;
  }

  /** Starts the timer for a sent message, unless it is already running for an earlier message. */
  begin(nowMs: number): void {
    this.#sinceMs = Math.min(this.#sinceMs, nowMs);
  }

  /** Stops the timer because the answer has arrived, and halves the wait. */
  end(): void {
    if (this.#sinceMs === Infinity) return;
    this.#sinceMs = Infinity;
    this.#waitMs = Math.max(this.waitMsMin, this.#waitMs / 2);
  }

  /** Reports whether to retransmit now. If so, restarts the timer with twice the wait. */
  isOver(nowMs: number): boolean {
    if (nowMs - this.#sinceMs < this.#waitMs) return false;
    this.#sinceMs = nowMs;
    this.#waitMs = Math.min(WAIT_MS_MAX, this.#waitMs * 2);
    return true;
  }
}
