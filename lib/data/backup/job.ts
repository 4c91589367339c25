import { backoffMs, SECOND, toCellError } from "../../base/mod.ts";

/** Background work of which one run is under way at most, with a back-off after failures. */
export class Job {
  /** Why the last run has failed. */
  error: string | undefined;
  /** It never rejects. */
  running: Promise<void> | undefined;
  /** On the monotonic clock. */
  dueMs = 0;
  #failures = 0;

  constructor(
    private readonly intervalMs: number,
    private readonly retryMsMax: number,
    private readonly work: () => Promise<void>,
  ) {}

  startIfDue(): void {
    if (performance.now() >= this.dueMs) this.running ??= this.#run().finally(() => this.running = undefined);
  }

  /** Resolves after a run that has begun after this call. */
  async runNow(): Promise<void> {
    await this.running;
    this.dueMs = 0;
    this.startIfDue();
    await this.running;
  }

  async #run(): Promise<void> {
    this.dueMs = performance.now() + this.intervalMs;
    try {
      await this.work();
      [this.error, this.#failures] = [undefined, 0];
    } catch (error) {
      this.error = toCellError(error).message;
      this.dueMs = performance.now() + backoffMs(++this.#failures, SECOND, this.retryMsMax);
    }
  }
}
