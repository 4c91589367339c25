import type { Notifier } from "../../../base/mod.ts";
import type { Timeline } from "../../../base/sim/mod.ts";

/** The timers of one process. A stall delays them, and the end of the process cancels them. */
export class SimulatedProcess {
  isAlive = true;
  #stalledUntil = 0;

  constructor(private readonly timeline: Timeline) {}

  get isStalled(): boolean {
    return this.timeline.now < this.#stalledUntil;
  }

  stall(durationMs: number): void {
    this.#stalledUntil = Math.max(this.#stalledUntil, this.timeline.now + durationMs);
  }

  after(delayMs: number, act: () => void): void {
    this.timeline.after(delayMs, () => {
      if (this.isStalled) this.after(Math.ceil(this.#stalledUntil - this.timeline.now), act);
      else if (this.isAlive) act();
    });
  }

  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => this.after(delayMs, resolve));
  }

  /** See `Clock.wait`. */
  wait(delayMs: number, notifier: Notifier, seen: number): Promise<void> {
    return new Promise((resolve) => {
      this.after(Math.ceil(delayMs), resolve);
      void notifier.after(seen).then(resolve);
    });
  }
}
