import { CellError } from "../../base/mod.ts";
import type { MemberId } from "../membership/mod.ts";
import { type CampaignKind, Candidate } from "./candidate.ts";
import { Follower } from "./follower.ts";
import { Leader } from "./leader.ts";
import type { MemberState } from "./member_state.ts";
import type { Append, Heartbeat, Message, SnapshotSent, VoteRequest } from "./raft_message.ts";

/** Holds a member's current role, and switches between follower, candidate and leader. */
export class RoleTransitions {
  current: Follower | Candidate | Leader;
  #refusedReads: number[] = [];

  constructor(private readonly state: MemberState, nowMs: number) {
    this.current = new Follower(state, undefined, nowMs);
    // A sole voter campaigns at once, since there is no other leader to wait for.
    if (state.isSoleVoter) this.current.nextAtMs = nowMs;
  }

  /** Returns and clears the reads that were abandoned by a change of role. */
  takeRefusedReads(): number[] {
    const refused = this.#refusedReads;
    this.#refusedReads = [];
    return refused;
  }

  tick(nowMs: number): void {
    const { current } = this;
    if (nowMs < current.nextAtMs) return;
    if (current.kind === "follower") this.#campaign("pre_vote", nowMs);
    else if (current.tick(nowMs)) return;
    else if (current.kind === "candidate") this.#campaign("pre_vote", nowMs);
    else this.resign(nowMs);
  }

  step(message: Message, nowMs: number): void {
    const { state } = this;
    // A candidate may be a resting follower that has restarted, and needs a heartbeat to learn of its leader.
    if (message.kind === "vote_request" && this.current.kind === "leader") this.current.resting.wake(nowMs);
    // Members that hear a leader do not help to replace it, however high the term of a candidate is (section 4.2.3 of
    // the thesis).
    if (message.kind === "vote_request" && !message.isTransfer && this.#isLed(nowMs)) return;
    if (message.term < state.term) return this.#answerOutdated(message);
    if (message.term > state.term) {
      state.setBallot(message.term, undefined);
      this.#become(new Follower(state, undefined, nowMs));
    }
    switch (message.kind) {
      case "vote_request":
        return this.#vote(message, nowMs);
      case "vote_answer":
        if (this.current.kind === "candidate") this.current.onAnswer(message);
        return this.concludeElection(nowMs);
      case "append":
      case "heartbeat":
      case "snapshot":
        return this.#hearLeader(message, nowMs);
      case "take_over":
        if (this.current.kind === "follower") this.#campaign("transfer", nowMs);
        return;
      default:
        if (this.current.kind !== "candidate") this.current.step(message, nowMs);
    }
  }

  /** Becomes a follower without a known leader, in the same term. */
  resign(nowMs: number): void {
    this.#become(new Follower(this.state, undefined, nowMs));
  }

  /** Checks whether the election is decided. Call it when a vote arrives or this member's own vote becomes durable. */
  concludeElection(nowMs: number): void {
    if (this.current.kind !== "candidate") return;
    const result = this.current.result();
    if (result === "lost") this.resign(nowMs);
    if (result !== "won") return;
    if (this.current.campaign === "pre_vote") return this.#campaign("vote", nowMs);
    const leader = new Leader(this.state, nowMs, nowMs - this.#provenSilenceMs(this.current, nowMs));
    this.#become(leader);
    leader.tick(nowMs);
  }

  /**
   * Returns for how long the won election proves that no earlier leader has had a quorum. Each voter had heard no leader
   * for an election timeout, and each quorum of the last leader has one of them. That proves nothing if the last leader
   * has asked for the election, or is a voter, since it does not hear itself. Earlier leaders had lost their quorum before the last one was elected.
   */
  #provenSilenceMs(winner: Candidate, nowMs: number): number {
    const { lastLeader, term, options } = this.state;
    const isProven = winner.campaign === "vote" && !this.#isLed(nowMs) && lastLeader?.term === term - 1 &&
      !winner.hasVoteOf(lastLeader.id);
    return isProven ? options.electionTimeoutMs : 0;
  }

  /** Whether there is a leader as far as this member knows, or was one a moment ago. */
  #isLed(nowMs: number): boolean {
    const { leaderHeardAtMs, options } = this.state;
    return this.current.kind === "leader" || nowMs - leaderHeardAtMs < options.electionTimeoutMs;
  }

  /** Tells a leader or candidate of an old term about the current term. Followers learn it from their leader. */
  #answerOutdated({ kind, from: to }: Message): void {
    if (kind !== "vote_request" && kind !== "append" && kind !== "heartbeat" && kind !== "snapshot") return;
    const { id: from, term, outbox } = this.state;
    outbox.send({ kind: "outdated", from, to, term });
  }

  #hearLeader(message: Append | Heartbeat | SnapshotSent, nowMs: number): void {
    const { state, current: { leaderId } } = this;
    if (leaderId !== undefined && leaderId !== message.from) {
      const found = `${message.from} and ${leaderId} both lead in term ${state.term}`;
      throw new CellError("DATA_LOSS", `following the leader: ${found}; one of their voters has forgotten its vote`);
    }
    if (leaderId === undefined) {
      this.#become(new Follower(state, message.from, nowMs));
      state.lastLeader = { id: message.from, term: state.term };
    }
    state.leaderHeardAtMs = nowMs;
    if (this.current.kind === "follower") this.current.hear(message, nowMs);
  }

  #vote({ from: to, isPreVote, last }: VoteRequest, nowMs: number): void {
    const { id: from, term, votedFor, log, outbox } = this.state;
    const isGranted = log.isCoveredBy(last) && (isPreVote || votedFor === undefined || votedFor === to);
    if (isGranted && !isPreVote) {
      if (votedFor === undefined) this.state.setBallot(term, to);
      if (this.current.kind === "follower") this.current.wait(nowMs);
    }
    outbox.send({ kind: "vote_answer", from, to, term, isPreVote, isGranted });
  }

  #campaign(kind: CampaignKind, nowMs: number): void {
    const { state } = this;
    const isFit = state.configurations.mayNeed(state.id, state.commitIndex) && !state.isDiskStalled(nowMs);
    if (!isFit) return this.resign(nowMs);
    if (kind !== "pre_vote") state.setBallot(state.term + 1, state.id);
    const candidate = new Candidate(state, kind, nowMs);
    this.#become(candidate);
    candidate.tick(nowMs);
    this.concludeElection(nowMs);
  }

  #become(role: Follower | Candidate | Leader): void {
    if (this.current.kind !== "candidate") this.#refusedReads.push(...this.current.reads.abandon());
    this.current = role;
  }
}

/** Returns the UNAVAILABLE error for an operation that needs the leader, naming the leader if it is known. */
export function noLeader(attempt: string, leaderId: MemberId | undefined): CellError {
  const found = leaderId === undefined ? "no leader is known; try again in a moment" : `${leaderId} leads; ask it`;
  return new CellError("UNAVAILABLE", `${attempt}: ${found}`, { data: { leaderId } });
}
