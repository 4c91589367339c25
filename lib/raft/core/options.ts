import { MIB, MS } from "../../base/mod.ts";

/** How a member of a group paces itself. All members should have the same. */
export interface RaftOptions {
  /**
   * How often a leader says that it is there. Smaller finds lost messages sooner and costs two small messages for each
   * member each time. At most half of `electionTimeoutMs`; a fifth forgives four that are lost.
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
   * So long a member waits for a leader, at least: each time anew it is a random time from this to twice as much.
   * Smaller replaces a crashed leader sooner; below the longest stall of a disk or a process it replaces healthy ones.
   * @default 500
   */
  readonly electionTimeoutMs: number;
  /**
   * The entries of one message, in bytes; an entry that is larger goes alone. Larger carries more with fewer messages,
   * smaller lets heartbeats through sooner.
   * @default 1048576
   */
  readonly appendBytesMax: number;
  /**
   * Messages with entries that are on their way to a member. With round trip t, a member gets at most this many in t.
   * @default 128
   */
  readonly inflightMessagesMax: number;
  /**
   * The same in bytes. At least bandwidth times round trip uses a link fully; more only fills queues, in which
   * heartbeats and reads wait, too.
   * @default 4194304
   */
  readonly inflightBytesMax: number;
  /**
   * Entries that a leader has and that are not committed, in bytes. More commands are refused until there is headroom. With
   * more than the members store within a client's time-out, every call would end too late, and its work be in vain.
   * @default 16777216
   */
  readonly uncommittedBytesMax: number;
  /**
   * The log that is kept in memory for members that are behind, in bytes. One that needs older entries gets a snapshot.
   * Entries that the state machine has not saved yet are kept in any case.
   * @default 16777216
   */
  readonly logBytesKept: number;
  /**
   * The log that a leader has in memory at most, in bytes. More commands are refused until the state machine is saved, and
   * the log up to there is forgotten: clients may write faster than that. At least 10 times `logBytesKept`, since a log that
   * is kept for a snapshot on its way may be as long.
   * @default 268435456
   */
  readonly logBytesMax: number;
}

/** The defaults: for members in one data centre, or on one board. */
export const DEFAULTS: RaftOptions = {
  heartbeatMs: 100 * MS,
  quietHeartbeatMs: 200 * MS,
  electionTimeoutMs: 500 * MS,
  appendBytesMax: 1 * MIB,
  inflightMessagesMax: 128,
  inflightBytesMax: 4 * MIB,
  uncommittedBytesMax: 16 * MIB,
  logBytesKept: 16 * MIB,
  logBytesMax: 256 * MIB,
};
