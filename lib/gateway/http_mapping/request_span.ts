import type { Code } from "../../base/mod.ts";
import {
  admitsLate,
  hasRoomFor,
  isFailure,
  OpenSpan,
  SLOW_MS,
  type SpanHead,
  type Step,
  type StepOwner,
} from "../../rpc/recording/mod.ts";

/** The gateway's span of a request. Unless it is sampled, it is recorded only if the request fails or is slow. */
export class RequestSpan implements StepOwner {
  #recorded: OpenSpan | undefined;
  #steps: Step[] | undefined;
  #failure: Code | undefined;
  #message: string | undefined;
  #hasEnded = false;

  /** `head` is a function because most requests never need it. */
  constructor(
    private readonly id: string,
    private readonly head: () => SpanHead,
    private readonly startedAtMs: number = performance.now(),
  ) {}

  /** Records the span whatever its outcome, and returns its id. Undefined if the process records too many spans. */
  sample(): string | undefined {
    this.#recorded = OpenSpan.begin(this.head(), this.id, this.startedAtMs);
    return this.#recorded?.id;
  }

  addStep(step: Step): void {
    if (this.#recorded !== undefined) this.#recorded.addStep(step);
    else if (hasRoomFor(step, this.#steps?.length ?? 0)) (this.#steps ??= []).push(step);
  }

  /** Makes the request a failed one, even if its call succeeds or is cancelled. A call's own error stays. */
  fail(code: Code, message: string): void {
    if (this.#failure !== undefined) return;
    this.#failure = code;
    this.#message = message;
    if (this.#hasEnded) this.end(code);
  }

  /** Ends the span. `callCode` is undefined for a success. */
  end(callCode: Code | undefined, message?: string): void {
    this.#message ??= message;
    this.#hasEnded = true;
    if (isFailure(callCode ?? "OK")) this.#failure = callCode;
    const code = this.#failure ?? callCode;
    const durationMs = performance.now() - this.startedAtMs;
    if (this.#recorded === undefined && (code !== undefined || durationMs >= SLOW_MS)) {
      const head = this.head();
      if (!admitsLate({ ...head, code: code ?? "OK", durationMs })) return;
      this.#recorded = OpenSpan.late(head, this.id, this.startedAtMs, this.#steps);
    }
    this.#recorded?.end(code, this.#message);
  }
}
