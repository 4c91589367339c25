import { MS, SECOND } from "../../base/mod.ts";

/** The maximum delay of a scheduled tick. */
const DELAY_MS_MAX = 60 * SECOND;
/** The minimum delay of a tick, which prevents a busy loop. */
const DELAY_MS_MIN = 1 * MS;

/** The timer that calls the core's `tick` at its next deadline. */
export class TickTimer {
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(private readonly tick: () => void) {}

  /** Schedules the next tick, replacing the previous one. Infinity cancels it. */
  set(delayMs: number): void {
    this.clear();
    if (delayMs === Infinity) return;
    this.#timer = setTimeout(() => this.#onTime(), Math.min(Math.max(DELAY_MS_MIN, delayMs), DELAY_MS_MAX));
  }

  clear(): void {
    clearTimeout(this.#timer);
  }

  /** Schedules a fallback tick first, because a tick that throws schedules none. */
  #onTime(): void {
    this.set(DELAY_MS_MAX);
    this.tick();
  }
}
