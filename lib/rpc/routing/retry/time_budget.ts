import { DEFAULT_TIMEOUT_MS } from "../../call_conventions/mod.ts";
import type { Method } from "../../../schema/mod.ts";

/** A call without a deadline of its own looks for an instance and connects for no longer than this, over all attempts. */
export const DISCOVERY_MS_MAX = DEFAULT_TIMEOUT_MS;

/** What bounds a call before anybody knows its method. */
export interface TimeBudgetOptions {
  /** What the caller or its client says; undefined when both say nothing. */
  readonly givenMs: number | undefined;
}

/**
 * The time that a call has for everything: finding an instance, connecting, waiting and being answered. Without a word of
 * the caller it is that of the method, 30 s when that says nothing either. Calls with streams last as long as they want;
 * what they spend on looking is bounded all the same. Knows no clock: elapsed time comes in.
 *
 * The deadline of an enclosing call is no part of it, since that deadline lapses when the enclosing call is answered.
 */
export class TimeBudget {
  /** Whether an answer may take as long as it wants. */
  #isEndless = false;
  #isLearned = false;
  #limitMs: number;
  /** Spent on attempts; it is none of the looking. */
  #attemptsMs = 0;

  constructor(private readonly options: TimeBudgetOptions) {
    this.#limitMs = options.givenMs ?? DISCOVERY_MS_MAX;
  }

  /** Whether the method decides, and nobody has said yet which it is. */
  get isUnknown(): boolean {
    return this.options.givenMs === undefined && !this.#isLearned;
  }

  /** All the time there is, for errors. */
  get limitMs(): number {
    return this.#limitMs;
  }

  /** The method became known. */
  learn({ timeoutMs, resultStream, params }: Pick<Method, "timeoutMs" | "resultStream" | "params">): void {
    if (!this.isUnknown) return;
    this.#isLearned = true;
    const hasStreams = resultStream === true || params.some(({ stream }) => stream === true);
    this.#isEndless = timeoutMs === undefined && hasStreams;
    this.#limitMs = timeoutMs ?? DISCOVERY_MS_MAX;
  }

  /** An attempt has taken this long. */
  spend(attemptMs: number): void {
    this.#attemptsMs += attemptMs;
  }

  /** What of `elapsedMs`, since the call began, counts. */
  countedMs(elapsedMs: number): number {
    return this.#isEndless ? elapsedMs - this.#attemptsMs : elapsedMs;
  }

  /** What is left for looking. */
  remainingMs(elapsedMs: number): number {
    return Math.max(0, this.#limitMs - this.countedMs(elapsedMs));
  }

  /** What is left for the next attempt; undefined: as long as it wants, or as the method says. */
  attemptMs(elapsedMs: number): number | undefined {
    const remainingMs = this.remainingMs(elapsedMs);
    return this.#isEndless || this.isUnknown || remainingMs === Infinity ? undefined : remainingMs;
  }
}
