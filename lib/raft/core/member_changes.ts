import { CellError } from "../../base/mod.ts";
import {
  type Change,
  type Configuration,
  encodeConfiguration,
  isJoint,
  leaveJoint,
  type MemberId,
  planChange,
} from "../membership/mod.ts";
import type { MemberState } from "./member_state.ts";
import type { RaftPeers } from "./raft_peers.ts";

/** Runs a leader's membership changes, one at a time. */
export class MemberChanges {
  constructor(private readonly state: MemberState, private readonly peers: RaftPeers) {}

  /**
   * Whether the previous change is committed. A new leader must first commit an entry of its own term, because a change
   * begun by an earlier leader may have a majority unknown to it ("bug in single-server membership changes", Ongaro
   * 2015).
   */
  get isSettled(): boolean {
    const { configurations, commitIndex, hasCommittedInTerm } = this.state;
    return hasCommittedInTerm && configurations.currentIndex <= commitIndex;
  }

  /** Begins a change. Throws FAILED_PRECONDITION if it is not allowed, UNAVAILABLE while another one is under way. */
  start(changes: readonly Change[]): void {
    const { current } = this.state.configurations;
    if (!this.isSettled || isJoint(current)) {
      throw new CellError(
        "UNAVAILABLE",
        "changing the members: another change is under way; try again when it is done",
      );
    }
    this.#propose(planChange(current, changes));
  }

  /**
   * Proposes the next automatic step once a configuration is committed: leaving a joint configuration, or promoting a
   * learner.
   */
  continue(nowMs: number): void {
    const { current } = this.state.configurations;
    if (!this.isSettled) return;
    if (isJoint(current)) {
      if (current.autoLeave) this.#propose(leaveJoint(current));
      return;
    }
    const ready = current.joining.filter((id) => this.#hasCaughtUp(id, nowMs));
    if (ready.length > 0) this.#propose(planChange(current, ready.map((id) => ({ kind: "voter", id }))));
  }

  #hasCaughtUp(id: MemberId, nowMs: number): boolean {
    const { log, options } = this.state;
    const progress = this.peers.get(id);
    return progress?.catchUp.isDone(progress.matchIndex, log.lastIndex, options.electionTimeoutMs, nowMs) ?? false;
  }

  #propose(configuration: Configuration): void {
    this.state.propose("configuration", encodeConfiguration(configuration));
  }
}
