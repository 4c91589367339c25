import type { MemberId } from "../membership/mod.ts";
import { quorumReached } from "../quorum/mod.ts";
import type { MemberState } from "./member_state.ts";
import type { RaftPeers } from "./raft_peers.ts";
import type { PeerProgress } from "./peer_progress.ts";

/**
 * Whether a leader is still followed. It counts its heartbeats in rounds; a member that answers one has followed it
 * after the round began. A round that a quorum has answered proves that no other leader had been elected when it began.
 */
export class LeaderQuorumCheck {
  /** The last round that a quorum has answered. */
  confirmedRound = 0;
  round = 0;
  #wasAlone = false;

  constructor(private readonly state: MemberState, private readonly peers: RaftPeers) {}

  /**
   * Whether no quorum has said anything for an election time-out. Any message counts: a heartbeat waits behind the
   * entries that are on their way, and a leader that resigned over it would leave a busy group without one. Only the
   * second check counts: after a pause of the whole process, the messages may be there and not read yet.
   */
  isLost(nowMs: number): boolean {
    const wasAlone = this.#wasAlone;
    const heardAtMs = (id: MemberId) => id === this.state.id ? nowMs : this.peers.get(id)?.heardAtMs ?? 0;
    const quorumHeardAtMs = quorumReached(this.state.configurations.current, heardAtMs);
    this.#wasAlone = nowMs - quorumHeardAtMs > this.state.options.electionTimeoutMs;
    return wasAlone && this.#wasAlone;
  }

  /** Begins a round: tells all members that this leader is there. */
  beginRound(): void {
    this.round++;
    for (const [id, progress] of this.peers.all()) this.sendHeartbeat(id, progress);
    this.confirm();
  }

  sendHeartbeat(to: MemberId, progress: PeerProgress): void {
    const { id: from, term, outbox } = this.state;
    // Never more than the member has: it would commit entries of its own that this leader does not know.
    const commitIndex = Math.min(progress.matchIndex, this.state.commitIndex);
    outbox.send({ kind: "heartbeat", from, to, term, round: this.round, commitIndex });
    progress.commitIndexSent = commitIndex;
  }

  /** Counts the answers. */
  confirm(): void {
    const roundOf = (id: MemberId) => id === this.state.id ? this.round : this.peers.get(id)?.confirmedRound ?? 0;
    const reached = quorumReached(this.state.configurations.current, roundOf);
    this.confirmedRound = Math.max(this.confirmedRound, Math.min(reached, this.round));
  }
}
