import { MIB, MS, SECOND } from "../../base/mod.ts";

/** The timing and flow-control settings of a Raft member. All members of a group should use the same values. */
export interface RaftOptions {
  /**
   * The interval between a leader's heartbeats. Smaller detects lost messages sooner, and costs two small messages per
   * member and heartbeat. At most half of `electionTimeoutMs`; with a fifth, a busy group tolerates four losses.
   * @default 100
   */
  readonly heartbeatMs: number;
  /**
   * The time between heartbeats while nothing is written and all members answer. Followers need not know it. Less than half of
   * `electionTimeoutMs`, so that one lost heartbeat starts no election; after a loss the leader goes back to `heartbeatMs`.
   * @default 200
   */
  readonly quietHeartbeatMs: number;
  /**
   * The time without a write or a missing answer after which the followers outside the fastest quorum rest.
   * @default 5000
   */
  readonly restAfterMs: number;
  /**
   * The time between heartbeats to a resting follower. If that follower is cut off and has no read to answer, it
   * notices up to this much later.
   * @default 2000
   */
  readonly restMs: number;
  /**
   * The minimum time that a member waits for a leader. Each wait is random, between this and twice this. Smaller
   * replaces a crashed leader sooner; below the longest disk or process stall, it also replaces healthy leaders. A new
   * leader counts on its voters' value (`Raft.unledSinceMs`), so no version may shorten it.
   * @default 500
   */
  readonly electionTimeoutMs: number;
  /**
   * The maximum size of the entries in one message; a larger entry is sent alone. Larger needs fewer messages; smaller
   * delays heartbeats less.
   * @default 1048576
   */
  readonly appendBytesMax: number;
  /**
   * The maximum number of unacknowledged append messages per member. A member gets at most this many per round trip.
   * @default 128
   */
  readonly inflightMessagesMax: number;
  /**
   * The maximum bytes of unacknowledged entries per member. The bandwidth-delay product saturates a link; more only
   * fills queues, which delays heartbeats and reads.
   * @default 4194304
   */
  readonly inflightBytesMax: number;
  /**
   * The maximum bytes of uncommitted entries on a leader. Beyond it, new commands are refused. If it exceeded what the
   * members can store within a client's timeout, every call under overload would time out and its work be wasted.
   * @default 16777216
   */
  readonly uncommittedBytesMax: number;
  /**
   * The bytes of log kept in memory for lagging members. A member that needs older entries gets a snapshot. Entries
   * that the state machine has not saved yet are always kept.
   * @default 16777216
   */
  readonly logBytesKept: number;
  /**
   * The maximum bytes of log in a leader's memory, in case clients write faster than the state machine is saved. Beyond
   * it, commands are refused until the log can be compacted. At least 10 times `logBytesKept`, since the log may grow
   * that long while a snapshot is being sent.
   * @default 268435456
   */
  readonly logBytesMax: number;
}

/** The defaults: for members in one data centre, or on one board. */
export const DEFAULTS: RaftOptions = {
  heartbeatMs: 100 * MS,
  quietHeartbeatMs: 200 * MS,
  restAfterMs: 5 * SECOND,
  restMs: 2 * SECOND,
  electionTimeoutMs: 500 * MS,
  appendBytesMax: 1 * MIB,
  inflightMessagesMax: 128,
  inflightBytesMax: 4 * MIB,
  uncommittedBytesMax: 16 * MIB,
  logBytesKept: 16 * MIB,
  logBytesMax: 256 * MIB,
};
