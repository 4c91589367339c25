import { MinHeap } from "../base/mod.ts";
import type { SignalRow, StepRow } from "./run_table.ts";

interface Waiter {
  /** Infinity if it waits only for a signal. */
  readonly dueAtMs: number;
  /** Its position among the waiters, which decides between equal times. */
  readonly order: number;
  isResumed: boolean;
  resume(signal: SignalRow | undefined): void;
}

/** The steps of an execution that wait for a time or a signal. */
export class WaitingSteps {
  /** All waiters. One that a signal has resumed stays until it is the first, and is then removed. */
  readonly #byTime = new MinHeap<Waiter>((one, other) =>
    one.dueAtMs === other.dueAtMs ? one.order < other.order : one.dueAtMs < other.dueAtMs
  );
  /** The name of the signal that a waiter waits for, besides its time. A run has one open wait for each name. */
  readonly #signalNames = new Map<Waiter, string>();
  #added = 0;

  /** `firstSignal` returns the oldest signal of a name that is kept for the run. */
  constructor(private readonly firstSignal: (name: string) => SignalRow | undefined) {}

  get isEmpty(): boolean {
    return this.#byTime.first === undefined;
  }

  /** The earliest time of a step; null if all wait only for signals. */
  get dueAtMs(): number | null {
    const earliest = this.#byTime.first?.dueAtMs ?? Infinity;
    return earliest === Infinity ? null : earliest;
  }

  /** Resolves with the signal, or with undefined at the step's time. */
  add(step: StepRow, signal?: string): Promise<SignalRow | undefined> {
    return new Promise((resume) => {
      const waiter = { dueAtMs: step.dueAtMs ?? Infinity, order: this.#added++, isResumed: false, resume };
      this.#byTime.add(waiter);
      if (signal !== undefined) this.#signalNames.set(waiter, signal);
    });
  }

  /**
   * Resumes the step whose time or signal came first, and returns whether there was one. Several may have come while the
   * service was down, and the workflow has to see them in the order in which a running service would have.
   */
  resumeEarliest(nowMs: number): boolean {
    const earliest = this.#byTime.first;
    const due = earliest !== undefined && earliest.dueAtMs <= nowMs ? earliest : undefined;
    const signalled = this.#firstSignalled();
    if (signalled !== undefined && signalled.signal.sentAtMs <= (due?.dueAtMs ?? Infinity)) {
      this.#resume(signalled.waiter, signalled.signal);
    } else if (due !== undefined) this.#resume(due, undefined);
    else return false;
    return true;
  }

  /** The earliest signal that came before the timeout of its wait. */
  #firstSignalled(): { waiter: Waiter; signal: SignalRow } | undefined {
    const signalled = [...this.#signalNames].flatMap(([waiter, name]) => {
      const signal = this.firstSignal(name);
      return signal !== undefined && signal.sentAtMs <= waiter.dueAtMs ? [{ waiter, signal }] : [];
    });
    return signalled.sort(({ signal: one }, { signal: other }) =>
      one.sentAtMs - other.sentAtMs || one.id - other.id
    )[0];
  }

  #resume(waiter: Waiter, signal: SignalRow | undefined): void {
    waiter.isResumed = true;
    this.#signalNames.delete(waiter);
    while (this.#byTime.first?.isResumed) this.#byTime.removeFirst();
    waiter.resume(signal);
  }
}
