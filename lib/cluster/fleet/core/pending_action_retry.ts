import { backoffMs, SECOND } from "../../../base/mod.ts";

/** A node tries again after this time, which doubles with each failure. */
const RETRY_MS_MIN = 5 * SECOND;
/** An action may fail because another machine reboots. The node has to retry within 30 s of its return. */
const RETRY_MS_MAX = 20 * SECOND;

/** Why an action has not worked. */
export interface ActionFailure {
  readonly state: "skipped" | "failed";
  readonly reason: string;
}

/** The one action that a node is taking on a service: begun once, and tried again after a failure. */
export class PendingAction {
  isRunning = false;
  /** Stays while the action is tried again, so that others do not wait for it a second time. */
  failure: ActionFailure | undefined;
  /** When to try again. */
  retryAtMs = Infinity;
  #goal = "";
  #key = "";
  #isDone = false;
  #failures = 0;

  constructor(private readonly steadyMs: () => number, private readonly onDone: () => void) {}

  /** Whether the host has carried out the action with this key. */
  isDone(key: string): boolean {
    return this.#isDone && key === this.#key;
  }

  /** Names what actions are for from now on. A failure on the way to another goal counts no more, and holds nothing up. */
  setGoal(goal: string): void {
    if (goal !== this.#goal && this.failure !== undefined) this.reset();
    this.#goal = goal;
  }

  /**
   * Begins `work` unless it has been done, or another action runs. The `key` names all its details. After a failure it waits
   * for its retry, whatever the details.
   */
  run(key: string, work: (done: (trouble: string | undefined) => void) => void): void {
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

  /** Notes a failure, once for each try. */
  fail(failure: ActionFailure): void {
    if (this.retryAtMs !== Infinity) return;
    this.failure = failure;
    this.retryAtMs = this.steadyMs() + backoffMs(++this.#failures, RETRY_MS_MIN, RETRY_MS_MAX);
  }

  /** The goal is reached, or is one no more. */
  succeed(): void {
    [this.failure, this.retryAtMs, this.#failures] = [undefined, Infinity, 0];
  }

  /** Nothing is to be done now. The next action is begun even if it is like the last one. */
  reset(): void {
    this.succeed();
    this.#key = "";
  }
}
