import { CellError } from "../../base/mod.ts";
import type { Answer } from "../kv/mod.ts";

/** What a command has led to; undefined if it is certain that it never happens. */
export type Outcome = Answer | undefined;

interface Pending {
  readonly term: number;
  readonly untilMs: number;
  readonly outcome: PromiseWithResolvers<Outcome>;
}

/**
 * The commands of one origin whose fate this member wants to know, by their numbers. Each belongs to one term, and terms
 * never fall along the log. So a command has happened when its tag is applied, and never will when an entry of a later term
 * comes first: then it may be proposed again, and happens once.
 */
export class PendingProposals {
  readonly #pending = new Map<number, Pending>();

  /** The first that was added of those that are still here; Infinity if there is none. */
  get first(): number {
    return this.#pending.keys().next().value ?? Infinity;
  }

  /** What becomes of those that are known now. */
  outcomes(): Promise<Outcome>[] {
    return [...this.#pending.values()].map(({ outcome }) => outcome.promise);
  }

  /** A command was proposed in a term; `untilMs` is when nobody waits for it any more. */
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

  /** Nobody will ask for this command again. */
  forget(number: number): void {
    this.#pending.delete(number);
  }

  /** Nobody wants to know any more what has become of the commands before this number. */
  forgetBefore(first: number): void {
    for (const [number, { outcome }] of this.#pending) {
      if (number >= first) continue;
      this.#pending.delete(number);
      outcome.resolve(undefined);
    }
  }

  /** An entry of this term was applied: commands of earlier terms that have not come will not come. */
  onTerm(term: number): void {
    for (const pending of this.#pending.values()) if (pending.term < term) pending.outcome.resolve(undefined);
  }

  /** A snapshot of this term stands for entries that this member has not seen. */
  onSnapshot(term: number): void {
    const found = "this member was cut off meanwhile and does not know whether it was done: look at the keys";
    this.#reject((pending) => pending.term <= term, () => new CellError("UNKNOWN", found));
  }

  /** Ends the wait for those whose time is over. */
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
