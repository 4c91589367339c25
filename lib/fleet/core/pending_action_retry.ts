import { backoffMs, SECOND } from "../../base/mod.ts";

/** The first retry delay after a failed attempt to start, change or remove a service. It doubles with each failure. */
const RETRY_MS_MIN = 5 * SECOND;
/**
 * The maximum retry delay. An action may fail because another machine reboots, and must be retried within 30 s of its
 * return.
 */
const RETRY_MS_MAX = 20 * SECOND;

/** Why an action has not worked. */
export interface ActionFailure {
  readonly state: "skipped" | "failed";
  readonly reason: string;
}

/** The one action that a node is taking on a service: begun once, and tried again after a failure. */
export class PendingAction {
  isRunning = false;
  /** The last failure. It stays set during a retry, so that other nodes do not wait for this node again. */
  failure: ActionFailure | undefined;
  /** When to try again. */
  retryAtMs = Infinity;
  #goal = "";
  #key = "";
  #isDone = false;
  #failures = 0;

  constructor(private readonly steadyMs: () => number, private readonly onDone: () => void) {}

  /** Whether the last action had this key and has succeeded. */
  isDone(key: string): boolean {
    return this.#isDone && key === this.#key;
  }

  /**
   * Sets the desired state that the next actions work toward. A different `goal` clears an earlier failure and its
   * retry delay.
   */
  setGoal(goal: string): void {
    if (goal !== this.#goal && this.failure !== undefined) this.reset();
    this.#goal = goal;
  }

  /**
   * Starts `work` unless it is already done or another action is running. `key` must identify the action with all its
   * parameters. After a failure, no action starts before the retry time, even with a different key.
   */
  run(key: string, work: (done: (trouble: string | undefined) => void) => void): void {
    if (this.isRunning || (this.retryAtMs === Infinity ? this.isDone(key) : this.steadyMs() < this.retryAtMs)) return;
    const goal = this.#goal;
    this.#key = key;
    this.#isDone = false;
    this.isRunning = true;
    this.retryAtMs = Infinity;
    work((trouble) => {
      this.isRunning = false;
      this.#isDone = trouble === undefined;
      if (trouble !== undefined && goal === this.#goal) this.fail({ state: "skipped", reason: trouble });
      this.onDone();
    });
  }

  /** Records a failure and schedules a retry. Does nothing if a retry is already scheduled. */
  fail(failure: ActionFailure): void {
    if (this.retryAtMs !== Infinity) return;
    this.failure = failure;
    this.retryAtMs = this.steadyMs() + backoffMs(++this.#failures, RETRY_MS_MIN, RETRY_MS_MAX);
  }

  /** Clears the failure and the backoff, because the goal was reached or dropped. */
  succeed(): void {
    this.failure = undefined;
    this.retryAtMs = Infinity;
    this.#failures = 0;
  }

  /** Clears the failure and forgets the last action, so that the next action runs even if it has the same key. */
  reset(): void {
    this.succeed();
    this.#key = "";
  }
}
