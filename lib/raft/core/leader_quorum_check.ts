import type { MemberId } from "../membership/mod.ts";
import { quorumReached } from "../quorum/mod.ts";
import type { MemberState } from "./member_state.ts";
import type { RaftPeers } from "./raft_peers.ts";
import type { PeerProgress } from "./peer_progress.ts";
import type { RestingFollowers } from "./resting_followers.ts";

/**
 * Checks that a leader still has a quorum. Heartbeats are numbered in rounds, and an answer shows that the member still
 * followed this leader after the round began. So a round answered by a quorum proves that no other leader existed when
 * it began.
 */
export class LeaderQuorumCheck {
  /** The last round that a quorum has answered. */
  confirmedRound = 0;
  round = 0;
  #wasAlone = false;

  constructor(private readonly state: MemberState, private readonly peers: RaftPeers) {}

  /**
   * Reports whether no quorum has been heard for an election timeout. Any message counts, because heartbeats queue
   * behind entries, and a busy group would otherwise lose its leader. Two consecutive checks must agree, because after
   * a process pause the messages may just be unread.
   */
  isLost(nowMs: number): boolean {
    const wasAlone = this.#wasAlone;
    const heardAtMs = (id: MemberId) => id === this.state.id ? nowMs : this.peers.get(id)?.heardAtMs ?? 0;
    const quorumHeardAtMs = quorumReached(this.state.configurations.current, heardAtMs);
    this.#wasAlone = nowMs - quorumHeardAtMs > this.state.options.electionTimeoutMs;
    return wasAlone && this.#wasAlone;
  }

  /** Starts a new round by sending a heartbeat to every member that does not rest. */
  beginRound(resting: RestingFollowers): void {
    this.round++;
    for (const [id, progress] of this.peers.all()) if (!resting.has(id)) this.sendHeartbeat(id, progress);
    this.confirm();
  }

  sendHeartbeat(to: MemberId, progress: PeerProgress): void {
    const { id: from, term, outbox } = this.state;
    // Cap the commit index at the member's match index, or it could commit conflicting entries of its own.
    const commitIndex = Math.min(progress.matchIndex, this.state.commitIndex);
    outbox.send({ kind: "heartbeat", from, to, term, round: this.round, commitIndex });
    progress.commitIndexSent = commitIndex;
  }

  /** Updates `confirmedRound` from the members' answers. */
  confirm(): void {
    const roundOf = (id: MemberId) => id === this.state.id ? this.round : this.peers.get(id)?.confirmedRound ?? 0;
    const reached = quorumReached(this.state.configurations.current, roundOf);
    this.confirmedRound = Math.max(this.confirmedRound, Math.min(reached, this.round));
  }
}
