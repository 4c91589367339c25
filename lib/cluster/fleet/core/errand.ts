import { MINUTE, SECOND } from "../../../base/mod.ts";

/** A node tries again after this time, which doubles with each failure. */
const RETRY_MS_MIN = 5 * SECOND;
const RETRY_MS_MAX = 5 * MINUTE;

/** Why an errand has not worked. */
export interface Setback {
  readonly state: "skipped" | "failed";
  readonly reason: string;
}

/** The one thing that a node is doing about a service: begun once, and tried again after a setback. */
export class Errand {
  isRunning = false;
  /** Stays while the errand is tried again, so that others do not wait for it a second time. */
  setback: Setback | undefined;
  /** When to try again. */
  retryAtMs = Infinity;
  #goal = "";
  #key = "";
  #isDone = false;
  #failures = 0;

  constructor(private readonly steadyMs: () => number, private readonly onDone: () => void) {}

  /** Whether the host has carried out the errand with this key. */
  isDone(key: string): boolean {
    return this.#isDone && key === this.#key;
  }

  /** Names what errands are for from now on. A setback on the way to another goal counts no more, and holds nothing up. */
  aimAt(goal: string): void {
    if (goal !== this.#goal && this.setback !== undefined) this.rest();
    this.#goal = goal;
  }

  /**
   * Begins `work` unless it has been done, or another errand runs. The `key` names all its details. After a setback it waits
   * for its retry, whatever the details.
   */
  pursue(key: string, work: (done: (trouble: string | undefined) => void) => void): void {
    if (this.isRunning || (this.retryAtMs === Infinity ? this.isDone(key) : this.steadyMs() < this.retryAtMs)) return;
    const goal = this.#goal;
    [this.#key, this.#isDone, this.isRunning, this.retryAtMs] = [key, false, true, Infinity];
    work((trouble) => {
      this.isRunning = false;
      this.#isDone = trouble === undefined;
      if (trouble !== undefined && goal === this.#goal) this.fail({ state: "skipped", reason: trouble });
      this.onDone();
    });
  }

  /** Notes a setback, once for each try. */
  fail(setback: Setback): void {
    if (this.retryAtMs !== Infinity) return;
    this.setback = setback;
    this.retryAtMs = this.steadyMs() + Math.min(RETRY_MS_MIN * 2 ** this.#failures++, RETRY_MS_MAX);
  }

  /** The goal is reached, or is one no more. */
  succeed(): void {
    [this.setback, this.retryAtMs, this.#failures] = [undefined, Infinity, 0];
  }

  /** Nothing is to be done now. The next errand is begun even if it is like the last one. */
  rest(): void {
    this.succeed();
    this.#key = "";
  }
}
