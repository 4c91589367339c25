import { CellError } from "../../base/mod.ts";
import type { Answer } from "../kv/mod.ts";

/** A command's answer, or undefined if it will certainly never be applied. */
export type Outcome = Answer | undefined;

interface Pending {
  readonly term: number;
  readonly untilMs: number;
  readonly outcome: PromiseWithResolvers<Outcome>;
}

/**
 * Tracks the outcomes of one origin's proposed commands, by number. Each command belongs to one term, and terms never
 * decrease along the log. So a command has succeeded when its tag is applied, and is lost if an entry of a later term
 * is applied first. It can then safely be proposed again.
 */
export class PendingProposals {
  readonly #pending = new Map<number, Pending>();

  /** The number of the oldest command still tracked; Infinity if there is none. */
  get first(): number {
    return this.#pending.keys().next().value ?? Infinity;
  }

  /** Returns the outcome promises of all tracked commands. */
  outcomes(): Promise<Outcome>[] {
    return [...this.#pending.values()].map(({ outcome }) => outcome.promise);
  }

  /** Tracks a command proposed in `term`, and returns its outcome. `untilMs` is its deadline. */
  add(number: number, term: number, untilMs = Infinity): Promise<Outcome> {
    const outcome = Promise.withResolvers<Outcome>();
    this.#pending.set(number, { term, untilMs, outcome });
    return outcome.promise;
  }

  get(number: number): Promise<Outcome> | undefined {
    return this.#pending.get(number)?.outcome.promise;
  }

  settle(number: number, outcome: Outcome): void {
    this.#pending.get(number)?.outcome.resolve(outcome);
  }

  /** Stops tracking a command. */
  forget(number: number): void {
    this.#pending.delete(number);
  }

  /** Stops tracking all commands with numbers below `first`. */
  forgetBefore(first: number): void {
    for (const [number, { outcome }] of this.#pending) {
      if (number >= first) continue;
      this.#pending.delete(number);
      outcome.resolve(undefined);
    }
  }

  /** Marks the unapplied commands of earlier terms as lost, because an entry of `term` has been applied. */
  onTerm(term: number): void {
    for (const pending of this.#pending.values()) if (pending.term < term) pending.outcome.resolve(undefined);
  }

  /**
   * Rejects the commands up to `term` with UNKNOWN, because a snapshot has replaced entries that this member never saw.
   */
  onSnapshot(term: number): void {
    const found = "this member was cut off meanwhile and does not know whether the write was applied: check the keys";
    this.#reject((pending) => pending.term <= term, () => new CellError("UNKNOWN", found));
  }

  /** Rejects the commands whose deadline has passed. */
  endLate(nowMs: number, error: () => CellError): void {
    this.#reject(({ untilMs }) => untilMs <= nowMs, error);
  }

  endAll(error: CellError): void {
    this.#reject(() => true, () => error);
  }

  #reject(isMeant: (pending: Pending) => boolean, error: () => CellError): void {
    for (const pending of this.#pending.values()) if (isMeant(pending)) pending.outcome.reject(error());
  }
}
