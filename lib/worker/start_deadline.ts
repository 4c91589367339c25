import { SECOND, TIMER_MS_MAX } from "../base/mod.ts";

/**
 * The worker gives up a start at most this long before the agent's timeout, because only the worker can report the
 * reason.
 */
const MARGIN_MS_MAX = 1 * SECOND;

/** The worker's side of `start_timeout`. It follows the agent, which extends the timeout on a slow machine. */
export class StartDeadline {
  readonly #controller = new AbortController();
  /** Aborts when the start must be given up. */
  readonly signal: AbortSignal = this.#controller.signal;
  readonly #marginMs: number;
  #timer: Timer | undefined;

  /** `askLeftMs` resolves to the time until the agent's timeout, and never rejects. */
  constructor(timeoutMs: number, usedMs: number, private readonly askLeftMs: () => Promise<number>) {
    this.#marginMs = Math.min(MARGIN_MS_MAX, timeoutMs / 10);
    this.#wait(timeoutMs - usedMs);
  }

  [Symbol.dispose](): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }

  #wait(leftMs: number): void {
    const waitMs = Math.min(Math.max(0, leftMs - this.#marginMs), TIMER_MS_MAX);
    this.#timer = setTimeout(() => void this.#extendOrExpire(), waitMs);
  }

  async #extendOrExpire(): Promise<void> {
    const leftMs = await this.askLeftMs();
    if (this.#timer === undefined) return;
    if (leftMs > this.#marginMs) this.#wait(leftMs);
    else this.#controller.abort();
  }
}
