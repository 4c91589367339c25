import type { CellError } from "../../base/mod.ts";
import type { Priority } from "../../net/wire/mod.ts";
import type { Gated } from "../admission/method_concurrency_limiter.ts";

/** A call that only writes down what becomes of it. */
export class FakeWaitingCall implements Gated {
  readonly priority: Priority | undefined;
  readonly arrivedAt: number;
  readonly deadlineAt: number;
  /** Why it was shed, or "late". */
  end: CellError | "late" | undefined;

  constructor(
    readonly run: () => void = () => {},
    { priority, arrivedAt = 0, deadlineAt = Infinity }: {
      priority?: Priority;
      arrivedAt?: number;
      deadlineAt?: number;
    } = {},
  ) {
    this.priority = priority;
    this.arrivedAt = arrivedAt;
    this.deadlineAt = deadlineAt;
  }

  hold(): void {}

  shed(error: CellError): void {
    this.end = error;
  }

  onDeadline(): void {
    this.end = "late";
  }
}
