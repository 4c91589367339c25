import { SECOND } from "../../base/mod.ts";

/** After so long a question is asked again in any case. */
const WAIT_MS_MAX = 30 * SECOND;

/**
 * How long a leader waits for an answer before it takes the message for lost. It waits twice as long each
 * time it has asked again: over a slow link, large messages that are repeated early only make the link slower.
 */
export class RetransmitTimer {
  #waitMs: number;
  #sinceMs = Infinity;

  constructor(private readonly waitMsMin: number) {
    this.#waitMs = waitMsMin;
  }

  /** Something was asked; if an earlier question is open, that one counts. */
  begin(nowMs: number): void {
    this.#sinceMs = Math.min(this.#sinceMs, nowMs);
  }

  /** The answer came. */
  end(): void {
    if (this.#sinceMs === Infinity) return;
    this.#sinceMs = Infinity;
    this.#waitMs = Math.max(this.waitMsMin, this.#waitMs / 2);
  }

  /** Whether it is time to ask again; begins to wait anew if so. */
  isOver(nowMs: number): boolean {
    if (nowMs - this.#sinceMs < this.#waitMs) return false;
    this.#sinceMs = nowMs;
    this.#waitMs = Math.min(WAIT_MS_MAX, this.#waitMs * 2);
    return true;
  }
}
