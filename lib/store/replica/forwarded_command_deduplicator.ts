import { setBounded } from "../../base/mod.ts";
import { type Outcome, PendingProposals } from "./pending_proposals.ts";
import { tagOf } from "./command_origin_tag.ts";

/** Members whose commands are remembered; one that starts anew is another. */
const ORIGINS_MAX = 64;

/** Commands for the leader of a term, all from one member. */
export interface Submission {
  readonly term: number;
  /** The lowest number of a command that the sender still waits for. */
  readonly first_open: number;
  /** With their tags. */
  readonly commands: Uint8Array[];
}

interface Origin {
  readonly proposals: PendingProposals;
  firstOpen: number;
}

/**
 * The commands that other members have sent to this leader. A member that has lost its link sends them again, and the
 * first copy may come after the second. Each gets into the log once: it is remembered until the sender has its answer, and
 * older ones are refused. All are forgotten with the term, since nobody takes them in another one.
 */
export class ForwardedCommandDeduplicator {
  readonly #origins = new Map<number, Origin>();
  #term = 0;

  /** Proposes those that are new. `propose` gives the outcome of a command that was not taken into the log. */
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

  /** See `PendingProposals.onSnapshot`: the log of the sender tells it what this member cannot. */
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
