import { SECOND } from "./unit_constants.ts";

/**
 * The maximum time that a `DeadlineTimer` waits. The wall clock can jump, so deadlines are checked at least this often.
 */
export const TIMER_WAIT_MS_MAX = 30 * SECOND;

/** A single timer that fires at the earliest of many deadlines. It does not keep the process alive. */
export class DeadlineTimer {
  #timer: ReturnType<typeof setTimeout> | undefined;
  #atMs = Infinity;
  #isStopped = false;

  constructor(private readonly steadyMs: () => number, private readonly fire: () => void) {}

  /** Fires at this time at the latest. Firing early costs only a check, so a later deadline does not reset the timer. */
  setFor(dueMs: number): void {
    const nowMs = this.steadyMs();
    const atMs = Math.min(dueMs, nowMs + TIMER_WAIT_MS_MAX);
    if (this.#isStopped || atMs >= this.#atMs) return;
    this.#atMs = atMs;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#fire(), Math.max(Math.ceil(atMs - nowMs), 0));
    this.#timer.unref();
  }

  stop(): void {
    this.#isStopped = true;
    clearTimeout(this.#timer);
  }

  #fire(): void {
    this.#atMs = Infinity;
    this.fire();
  }
}
