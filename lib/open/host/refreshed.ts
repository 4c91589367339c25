import { answerWithin, type CellError, toCellError } from "../../base/mod.ts";
import { outsideCalls } from "../../rpc/mod.ts";

/** A value that is fetched from other machines. Its readers choose how old it may be, and how long they wait for news. */
export class Refreshed<T> {
  /** The result of the last fetch that succeeded. */
  value: T | undefined;
  /** The error of the last fetch, if it failed. */
  error: CellError | undefined;
  #fetching: Promise<void> | undefined;
  #fetchedAtMs = -Infinity;

  constructor(private readonly fetch: () => Promise<T>) {}

  /** The time since the last fetch has ended. It follows the wall clock, which also runs while a laptop sleeps. */
  get ageMs(): number {
    return Math.abs(Date.now() - this.#fetchedAtMs);
  }

  /** Starts a fetch if the last one is older than `ageMsMax`, and waits at most `waitMs` for it. Never throws. */
  async refresh(ageMsMax: number, waitMs: number): Promise<void> {
    if (this.ageMs < ageMsMax) return;
    // Several calls share the fetch, so it must not inherit the deadline of one.
    this.#fetching ??= outsideCalls(() => this.#fetchOnce());
    if (waitMs > 0) await answerWithin(this.#fetching, waitMs);
  }

  async #fetchOnce(): Promise<void> {
    try {
      this.value = await Promise.resolve().then(this.fetch);
      this.error = undefined;
    } catch (error) {
      this.error = toCellError(error);
    }
    this.#fetchedAtMs = Date.now();
    this.#fetching = undefined;
  }
}
