import type { SignalRow, StepRow } from "./run_table.ts";

interface Waiter {
  readonly step: StepRow;
  /** The name of the signal that it waits for, besides its time. */
  readonly signal: string | undefined;
  resume(signal: SignalRow | undefined): void;
}

/** The steps of an execution that wait for a time or a signal. */
export class WaitingSteps {
  readonly #waiters = new Set<Waiter>();

  /** `firstSignal` returns the oldest signal of a name that is kept for the run. */
  constructor(private readonly firstSignal: (name: string) => SignalRow | undefined) {}

  get isEmpty(): boolean {
    return this.#waiters.size === 0;
  }

  /** The earliest time of a step; null if all wait only for signals. */
  get dueAtMs(): number | null {
    const earliest = [...this.#waiters].reduce((at, { step }) => Math.min(at, step.dueAtMs ?? Infinity), Infinity);
    return earliest === Infinity ? null : earliest;
  }

  /** Resolves with the signal, or with undefined at the step's time. */
  add(step: StepRow, signal?: string): Promise<SignalRow | undefined> {
    return new Promise((resume) => this.#waiters.add({ step, signal, resume }));
  }

  /**
   * Resumes the step whose time or signal came first, and returns whether there was one. Several may have come while the
   * service was down, and the workflow has to see them in the order in which a running service would have.
   */
  resumeEarliest(nowMs: number): boolean {
    let first: { waiter: Waiter; signal: SignalRow | undefined; atMs: number; order: number } | undefined;
    for (const waiter of this.#waiters) {
      const dueAtMs = waiter.step.dueAtMs ?? Infinity;
      const kept = waiter.signal === undefined ? undefined : this.firstSignal(waiter.signal);
      const signal = kept !== undefined && kept.sentAtMs <= dueAtMs ? kept : undefined;
      if (signal === undefined && dueAtMs > nowMs) continue;
      const [atMs, order] = signal === undefined ? [dueAtMs, Infinity] : [signal.sentAtMs, signal.id];
      if (first === undefined || atMs < first.atMs || (atMs === first.atMs && order < first.order)) {
        first = { waiter, signal, atMs, order };
      }
    }
    if (first === undefined) return false;
    this.#waiters.delete(first.waiter);
    first.waiter.resume(first.signal);
    return true;
  }
}
