import { backoffMs, type CellError, SECOND, toCellError } from "../../base/mod.ts";

/** A periodic background task. At most one run is active at a time, and failures cause a back-off. */
export class Job {
  /** Why the last run has failed. */
  error: CellError | undefined;
  /** The current run, if any. The promise never rejects. */
  running: Promise<void> | undefined;
  /** The time of the next run, on the monotonic clock. */
  dueMs = 0;
  /** When the last run began, on the monotonic clock. */
  startedMs = -Infinity;
  #failures = 0;

  constructor(
    public intervalMs: number,
    private readonly retryMsMax: number,
    private readonly work: () => Promise<void>,
  ) {}

  startIfDue(): void {
    if (performance.now() >= this.dueMs) this.running ??= this.#run().finally(() => this.running = undefined);
  }

  /** Runs the job now. Resolves after a run that began after this call. */
  async runNow(): Promise<void> {
    await this.running;
    this.dueMs = 0;
    this.startIfDue();
    await this.running;
  }

  async #run(): Promise<void> {
    this.startedMs = performance.now();
    this.dueMs = this.startedMs + this.intervalMs;
    try {
      await this.work();
      this.error = undefined;
      this.#failures = 0;
    } catch (error) {
      this.error = toCellError(error);
      this.dueMs = performance.now() + backoffMs(++this.#failures, SECOND, this.retryMsMax);
    }
  }
}
