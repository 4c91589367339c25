import { answerWithin } from "./answer_within_timeout.ts";
import { CellError } from "./errors.ts";
import { formatExactDuration } from "./format_exact_duration.ts";

/** A deadline that several steps share, so that `--timeout` bounds the whole command and not each step. */
export class Deadline {
  readonly #startedAt = performance.now();

  /** Without `timeoutMs`, the deadline never expires. */
  constructor(private readonly timeoutMs: number | undefined) {}

  /**
   * The options for a step that has its own timeout. The remaining time is at least 1 ms, so that the step reports the
   * timeout itself.
   */
  get options(): { timeoutMs?: number } {
    return this.timeoutMs === undefined ? {} : { timeoutMs: Math.max(1, this.#remainingMs(this.timeoutMs)) };
  }

  /** Awaits a step that has no timeout of its own. Throws DEADLINE_EXCEEDED if the deadline passes first. */
  async within<T>(step: Promise<T>, what: string): Promise<T> {
    const { timeoutMs } = this;
    if (timeoutMs === undefined) return await step;
    return await answerWithin(step, this.#remainingMs(timeoutMs), () => {
      throw new CellError("DEADLINE_EXCEEDED", `${what} took longer than ${formatExactDuration(timeoutMs)}`);
    });
  }

  #remainingMs(timeoutMs: number): number {
    return Math.max(0, timeoutMs - (performance.now() - this.#startedAt));
  }
}
