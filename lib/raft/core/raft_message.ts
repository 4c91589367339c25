import type { MemberId } from "../membership/mod.ts";
import type { Entry, Position } from "./log_entry.ts";
import type { SnapshotChunk } from "./snapshot.ts";

/** The part that every message has. */
export interface Envelope {
  readonly from: MemberId;
  readonly to: MemberId;
  /** The sender's current term, which is durable before the message is sent. */
  readonly term: number;
}

/** A candidate asks for a vote. */
export interface VoteRequest extends Envelope {
  readonly kind: "vote_request";
  /** Whether the candidate only asks if it would get the vote in the next term. The answer is not binding. */
  readonly isPreVote: boolean;
  /** Whether the leader requested this election, so that voters need not wait for their election timeout. */
  readonly isTransfer: boolean;
  /** Where the candidate's log ends. */
  readonly last: Position;
}

export interface VoteAnswer extends Envelope {
  readonly kind: "vote_answer";
  readonly isPreVote: boolean;
  readonly isGranted: boolean;
}

/**
 * The leader's entries after `previous`. Without entries, it checks that the follower's log matches up to `previous`.
 */
export interface Append extends Envelope {
  readonly kind: "append";
  readonly previous: Position;
  readonly commitIndex: number;
  readonly entries: readonly Entry[];
}

/** A follower's acknowledgement that it has the leader's log on disk up to `matchIndex`. */
export interface Appended extends Envelope {
  readonly kind: "appended";
  readonly matchIndex: number;
}

/** A follower's rejection of an append, because its entry at `previousIndex` differs or is missing. */
export interface AppendRefused extends Envelope {
  readonly kind: "append_refused";
  readonly previousIndex: number;
  /** The last position at which the two logs may be equal, as far as the follower can tell. */
  readonly hint: Position;
}

/** The round of a heartbeat that lets a follower rest (resting_followers.ts). Rounds that prove leadership start at 1. */
export const REST_ROUND = 0;
/** With this commit index, a heartbeat of `REST_ROUND` only tells a follower that the resting ones have answered. */
export const STAY_AWAKE = 0;

/** A leader's periodic message that asserts its leadership and carries the commit index. */
export interface Heartbeat extends Envelope {
  readonly kind: "heartbeat";
  /** The heartbeat's round number, which the answer echoes. */
  readonly round: number;
  readonly commitIndex: number;
}

/** A follower's confirmation that it still followed the leader after `round` began. */
export interface HeartbeatAnswer extends Envelope {
  readonly kind: "heartbeat_answer";
  readonly round: number;
}

/** A piece of a snapshot, for a follower that needs entries which the leader does not hold any more. */
export interface SnapshotSent extends Envelope {
  readonly kind: "snapshot";
  readonly chunk: SnapshotChunk;
}

/** The follower has the snapshot up to `offset`. It answers the last piece by `appended`. */
export interface SnapshotReceived extends Envelope {
  readonly kind: "snapshot_received";
  readonly id: string;
  readonly offset: number;
}

/** The leader asks a voter that has its whole log to take over. */
export interface TakeOver extends Envelope {
  readonly kind: "take_over";
}

/** A follower's request for the read index: the index that it must apply before it answers its waiting reads. */
export interface ReadRequest extends Envelope {
  readonly kind: "read_request";
  readonly sequence: number;
}

export interface ReadAnswer extends Envelope {
  readonly kind: "read_answer";
  readonly sequence: number;
  readonly index: number;
}

/** The reply to a message from an earlier term. It carries the current term. */
export interface Outdated extends Envelope {
  readonly kind: "outdated";
}

/** A message between Raft members. It may be lost, delayed, duplicated or reordered. */
export type Message =
  | VoteRequest
  | VoteAnswer
  | Append
  | Appended
  | AppendRefused
  | Heartbeat
  | HeartbeatAnswer
  | SnapshotSent
  | SnapshotReceived
  | TakeOver
  | ReadRequest
  | ReadAnswer
  | Outdated;
