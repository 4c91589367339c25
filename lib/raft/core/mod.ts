/**
 * Several machines agree on one log, and each applies it to a state machine. So all have the same state, which survives
 * the loss of any minority. The algorithm is Raft ("In Search of an Understandable Consensus Algorithm", Ongaro,
 * Ousterhout 2014), with the additions from its author's thesis ("Consensus: Bridging Theory and Practice", Ongaro
 * 2014; section numbers below refer to the thesis) and lessons from etcd.
 *
 * **The core decides, the driver acts.** `Raft` is one member. Its inputs are messages, the time, and reports of
 * finished disk writes; `take` returns the data to write, send and apply. Inputs only update state, and `take` acts on
 * all of them in a batch. So commands that arrive in one turn of the event loop share a message, an fsync and a round
 * of heartbeats. The driver's loop is:
 *
 *     on a message    raft.step(message, now)
 *     on a timer      raft.tick(now)                      when `nextAtMs` is reached
 *     on a call       raft.propose(commands), raft.read(id)
 *     after each      while ((output = raft.take(now)) !== undefined) act(output)
 *     act(output)     start the write;                    once it is synced: raft.onDurable(write.sequence, now)
 *                     send the messages;
 *                     apply the committed entries;        once they are applied: raft.onApplied(index)
 *                                                         once the state machine is synced: raft.onSaved(index, now)
 *                     answer the reads, refuse the others;
 *                     read pieces of snapshots            raft.onSnapshotPiece(request.for, piece, now)
 *
 * **Ordering rules.** The driver must follow these:
 *   1. Writes reach the disk in sequence order. A crash may leave a prefix of them: some whole writes, and the first
 *      parts of the next write, in the order ballot, snapshot pieces, base, entries. A later part is never stored
 *      without the earlier parts.
 *   2. `onDurable` follows an fsync that began after the write. One fsync may cover many writes; the last is reported.
 *   3. A failed write or fsync is reported by `onWriteFailed`, is never retried, and stops the member. After a restart,
 *      the page cache may still show data that is not on the disk. So data after the last successful fsync has to be
 *      rewritten before it counts as stored.
 *   4. The state machine and its applied index are saved atomically. The last piece of a snapshot replaces both, and
 *      the log, in one step. Entries that were handed out before the snapshot but reach the state machine after it are
 *      skipped, and reported as applied.
 *   5. There are no other constraints: the parts of an output may be handled in any order, and concurrently.
 *
 * The core enforces these itself:
 *   6. A term and a vote are durable before any message mentions them, and entries before they are acknowledged
 *      (raft_outbox.ts).
 *   7. A leader sends entries while its own disk is still writing them (section 10.2.1), and counts itself towards the
 *      quorum only once they are durable.
 *   8. A member applies only entries that are committed and on its own disk.
 *
 * **Elections** (role_transitions.ts, candidate.ts). After an election timeout, a member first asks whether it would
 * win (pre-vote, section 9.6), so a partitioned member causes no disruption when it returns. Members that hear from a
 * leader ignore candidates (section 4.2.3). A leader that loses its quorum resigns, so clients do not wait for a leader
 * that cannot commit. A message from an old term is answered with the current term. Without that, a member with a
 * higher term and a group that does not need its vote would ignore each other forever. Since voters ignore
 * candidates while they hear a leader, an election also proves a time without one (`Raft.unledSinceMs`).
 *
 * **Replication** (replication.ts, peer_progress.ts). Appends are pipelined, within a window of messages and bytes. A
 * follower with a conflicting log reports the last position that may match, skipping whole terms, so a conflict costs
 * one round trip per term and not per entry. An append counts as lost if it stays unanswered while heartbeats are
 * answered.
 *
 * **An idle group** (resting_followers.ts) keeps up its heartbeats only within the fastest quorum. That changes when
 * elections begin, on which no invariant depends. Unanswered heartbeats were rejected: they save half as much, and a
 * leader that can send but not receive would resign later.
 *
 * **Members** (member_changes.ts; lib/raft/membership). A member uses the last configuration in its log, committed or
 * not. A change of more than one voter goes through a joint configuration, and the leader proposes the next step when a
 * step is committed. New members start as learners, and become voters once they have caught up.
 *
 * **Reads** (read_index_queue.ts, forwarded_reads.ts) are linearizable on any member: they see every write that was
 * acknowledged before they began. The leader proves with a round of heartbeats that it still leads (section 6.4).
 * Lease-based reads were rejected: they save a round trip, but are safe only while clocks run at about the same speed.
 *
 * **Snapshots** (snapshot_sender.ts, accept_snapshot.ts). The in-memory log is bounded. A member that needs older
 * entries gets a snapshot of the state machine in pieces, and an interrupted transfer resumes. The log keeps the
 * entries after a snapshot until the snapshot has arrived.
 *
 * **Invariants**, checked after every step of the fault simulations (testing/): a term has at most one leader; logs
 * with the same term at an index are identical up to that index; a leader has every entry committed in earlier terms;
 * no two members commit different entries at one index; every answer reflects all entries that any earlier answer
 * reflected. Once the faults stop, a leader is elected and all members catch up.
 *
 * **Members are honest.** They may crash, stall, and lose or delay messages, but they do not lie. The driver accepts a
 * message only over a link to the member that the message names as its sender. A member's id stands for one log: a
 * machine whose disk was lost, or restored from an old copy, has forgotten votes and acknowledged entries, and must
 * join under a new id.
 *
 * **Rejected alternatives.** Multi-Paxos and Viewstamped Replication do the same with as many messages, but Raft's edge
 * cases are better documented, and operators know it. A leaderless protocol (EPaxos) saves a round trip between
 * continents, but its recovery had errors for years. With callbacks to a storage interface, as in hashicorp/raft, the
 * core waits for the disk, and so would a simulator. Holding messages back in the driver until a write is done, as etcd
 * requires of its users, would put the most important rule into the least simulated code. If configurations took effect
 * when applied, as in etcd, a member would have to know its applied index before it could vote for itself.
 */
export type { Entry, EntryKind, Position } from "./log_entry.ts";
export { CHUNK_BYTES_MAX, COMMAND_BYTES_MAX, SNAPSHOT_ID_BYTES_MAX } from "./raft_limits.ts";
export { type Message, REST_ROUND } from "./raft_message.ts";
export { decodeMessage, encodeMessage } from "./message_codec.ts";
export { DEFAULTS } from "./options.ts";
export type { Output } from "./driver_output.ts";
export { Raft } from "./raft.ts";
export type { Base, SnapshotChunk, SnapshotPiece, SnapshotPieceRequest } from "./snapshot.ts";
export type { RaftStatus } from "./status.ts";
export { foundingState, NOTHING_STORED, type StoredState } from "./stored_state.ts";
export type { Ballot, Write } from "./pending_disk_writes.ts";
