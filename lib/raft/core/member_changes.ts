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

/** Leads the group from one configuration to the next, one at a time. */
export class MemberChanges {
  constructor(private readonly state: MemberState, private readonly peers: RaftPeers) {}

  /**
   * Whether the last change is over. A new leader has to commit something of its own first: a change that an earlier
   * leader has begun may have a majority that it knows nothing of ("bug in single-server membership changes", Ongaro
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

  /** Takes the next step that a committed configuration asks for: its old half is left, a learner becomes a voter. */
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
