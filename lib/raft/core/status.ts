import type { Configuration, MemberId } from "../membership/mod.ts";
import type { MemberState } from "./member_state.ts";
import type { RoleTransitions } from "./role_transitions.ts";

/** How a leader sees another member. */
export interface PeerStatus {
  readonly id: MemberId;
  /** The highest index up to which the member has the leader's log on disk. */
  readonly matchIndex: number;
  /**
   * The replication mode. "probe": the leader searches for where the logs diverge. "snapshot": the member is too far
   * behind for the log.
   */
  readonly mode: "probe" | "replicate" | "snapshot";
}

/** How a member sees itself and the group. */
export interface RaftStatus {
  readonly role: "follower" | "candidate" | "leader";
  readonly term: number;
  /** The current leader's id; undefined if there is none or it is unknown. */
  readonly leaderId: MemberId | undefined;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly lastIndex: number;
  /** The term of the entry at `lastIndex`. */
  readonly lastTerm: number;
  /** The size of the part of the log that is held in memory. */
  readonly logBytes: number;
  /** The last configuration in the log; committed if `configurationIndex` is at most `commitIndex`. */
  readonly configuration: Configuration;
  readonly configurationIndex: number;
  /** The status of every other member if this member leads; otherwise empty. */
  readonly peers: readonly PeerStatus[];
}

/** Builds a member's `RaftStatus` from its state and its current Raft role. */
export function statusOf(state: MemberState, role: RoleTransitions["current"]): RaftStatus {
  const { term, commitIndex, applyQueue, log, configurations } = state;
  const peers = role.kind === "leader" ? [...role.peers.all()] : [];
  return {
    role: role.kind,
    term,
    leaderId: role.leaderId,
    commitIndex,
    appliedIndex: applyQueue.appliedIndex,
    lastIndex: log.lastIndex,
    lastTerm: log.termAt(log.lastIndex)!,
    logBytes: log.bytes,
    configuration: configurations.current,
    configurationIndex: configurations.currentIndex,
    peers: peers.map(([id, { matchIndex, mode }]) => ({ id, matchIndex, mode })),
  };
}
