import { isVoter, type MemberId, membersOf } from "../membership/mod.ts";
import { quorumVote, type VoteResult } from "../quorum/mod.ts";
import type { MemberState } from "./member_state.ts";
import type { VoteAnswer } from "./raft_message.ts";

/**
 * The kind of an election. "pre_vote": asks whether the candidate would win, so that a member that cannot win disrupts
 * nothing (section 9.6 of the Raft thesis). "vote": a real election in a new term. "transfer": an election that the
 * leader requested, so voters need not wait for their election timeout.
 */
export type CampaignKind = "pre_vote" | "vote" | "transfer";

/** The Raft role of a member that is running for leader. */
export class Candidate {
  readonly kind = "candidate";
  readonly leaderId = undefined;
  /** When to repeat the vote requests that are unanswered, or to start a new election. */
  nextAtMs: number;
  readonly #endsAtMs: number;
  readonly #votes = new Map<MemberId, boolean>();

  constructor(private readonly state: MemberState, readonly campaign: CampaignKind, nowMs: number) {
    this.#endsAtMs = nowMs + state.drawTimeoutMs();
    this.nextAtMs = nowMs;
  }

  /** Sends the vote requests that are due. Returns false if the election has timed out, as after a split vote. */
  tick(nowMs: number): boolean {
    if (nowMs >= this.#endsAtMs) return false;
    if (nowMs < this.nextAtMs) return true;
    this.nextAtMs = Math.min(nowMs + this.state.options.heartbeatMs, this.#endsAtMs);
    const { id: from, term, configurations, log, outbox } = this.state;
    const last = { index: log.last.index, term: log.last.term };
    const questions = { isPreVote: this.campaign === "pre_vote", isTransfer: this.campaign === "transfer", last };
    for (const to of membersOf(configurations.current)) {
      if (to === from || this.#votes.has(to) || !isVoter(configurations.current, to)) continue;
      outbox.send({ kind: "vote_request", from, to, term, ...questions });
    }
    return true;
  }

  onAnswer({ from, isPreVote, isGranted }: VoteAnswer): void {
    if (isPreVote === (this.campaign === "pre_vote")) this.#votes.set(from, isGranted);
  }

  hasVoteOf(voter: MemberId): boolean {
    return this.#votes.get(voter) === true;
  }

  /** Returns the election's result so far. The candidate's own vote counts only once it is durable. */
  result(): VoteResult {
    const { id, configurations, writes } = this.state;
    const hasOwnVote = this.campaign === "pre_vote" || writes.isDurable(writes.ballotSequence);
    const voteOf = (voter: MemberId) => voter === id ? hasOwnVote || undefined : this.#votes.get(voter);
    return quorumVote(configurations.current, voteOf);
  }
}
