import { setBounded } from "../../base/mod.ts";
import { type Outcome, PendingProposals } from "./pending_proposals.ts";
import { tagOf } from "./command_origin_tag.ts";

/** The maximum number of senders tracked. A restarted member counts as a new sender. */
const ORIGINS_MAX = 64;

/** Commands for the leader of a term, all from one member. */
export interface Submission {
  readonly term: number;
  /** The lowest number of a command that the sender still waits for. */
  readonly first_open: number;
  /** The encoded commands, each with its tag. */
  readonly commands: Uint8Array[];
}

interface Origin {
  readonly proposals: PendingProposals;
  firstOpen: number;
}

/**
 * Deduplicates the commands that other members forward to this leader. A member resends after losing its link, and the
 * copies may arrive in either order. Each command is remembered until its sender has the answer, and older commands are
 * refused. The state is cleared with each term, since a command is accepted only in its own term.
 */
export class ForwardedCommandDeduplicator {
  readonly #origins = new Map<number, Origin>();
  #term = 0;

  /**
   * Proposes the new commands, and returns each command's outcome. `propose` returns "taken", or the outcome of a
   * command that was not appended.
   */
  take(
    { term, first_open, commands }: Submission,
    propose: (data: Uint8Array) => "taken" | Outcome,
  ): Promise<Outcome>[] {
    if (term !== this.#term) this.#origins.clear();
    this.#term = term;
    return commands.map((data) => {
      const { origin, number } = tagOf(data);
      const sender = this.#of(origin);
      if (sender.firstOpen < first_open) {
        sender.firstOpen = first_open;
        sender.proposals.forgetBefore(first_open);
      }
      const known = sender.proposals.get(number);
      if (known !== undefined) return known;
      if (number < sender.firstOpen) return Promise.resolve(undefined);
      const outcome = propose(data);
      return outcome === "taken" ? sender.proposals.add(number, term) : Promise.resolve(outcome);
    });
  }

  /** See `PendingProposals.outcomes`. */
  outcomes(): Promise<Outcome>[] {
    return [...this.#origins.values()].flatMap(({ proposals }) => proposals.outcomes());
  }

  settle(origin: number, number: number, outcome: Outcome): void {
    this.#origins.get(origin)?.proposals.settle(number, outcome);
  }

  onTerm(term: number): void {
    for (const { proposals } of this.#origins.values()) proposals.onTerm(term);
  }

  /** See `PendingProposals.onSnapshot`. The sender then learns the outcome from its own log. */
  onSnapshot(term: number): void {
    for (const { proposals } of this.#origins.values()) proposals.onSnapshot(term);
  }

  #of(id: number): Origin {
    const known = this.#origins.get(id);
    if (known !== undefined) return known;
    const origin = { proposals: new PendingProposals(), firstOpen: 0 };
    setBounded(this.#origins, id, origin, ORIGINS_MAX);
    return origin;
  }
}
