/**
 * Several machines agree on one log, and each applies it to a state machine: so all have the same state, and it
 * outlives the loss of any minority. Raft ("In Search of an Understandable Consensus Algorithm", Ongaro, Ousterhout
 * 2014), with what its author's thesis adds ("Consensus: Bridging Theory and Practice", Ongaro 2014; sections below are
 * those of the thesis) and what years of etcd have taught.
 *
 * **The core decides, the driver acts.** `Raft` is one member. Messages, time, and reports of what the disk has done go
 * in; `take` gives what is to be written, sent and applied. Inputs only note things, and `take` acts on all of them
 * together: commands that come in one turn of the event loop share a message, an fsync and a round of heartbeats. The
 * driver's loop is:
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
 * **Ordering rules.** These are the driver's:
 *   1. Writes reach the disk in the order of their sequence. After a crash, a beginning of them may be there: whole
 *      writes, and of the next one the first parts in the order ballot, pieces of a snapshot, base, entries. A later
 *      part is never there without an earlier one.
 *   2. `onDurable` follows an fsync that began after the write. One fsync may cover many writes; the last is reported.
 *   3. A write or fsync that fails is reported by `onWriteFailed`, is never repeated, and ends the member. When it
 *      starts again, the cache of the system may still show what the disk does not have: whatever is found there after
 *      the last fsync that succeeded has to be written anew before it counts as stored.
 *   4. The state machine and the index that it has applied are saved together. The last piece of a snapshot replaces
 *      both, and the log, in one step; entries that were given before it and come to the state machine later are
 *      skipped there, and reported as applied.
 *   5. Nothing else waits for anything: the parts of an output may be done in any order, and at once.
 *
 * And these the core keeps by itself:
 *   6. A term and a vote are durable before any message speaks of them, and entries before they are acknowledged
 *      (raft_outbox.ts).
 *   7. A leader sends entries while its own disk still writes them (section 10.2.1), and counts itself only when that
 *      is done.
 *   8. A member applies only what is committed and on its own disk.
 *
 * **Elections** (role_transitions.ts, candidate.ts). A member that has missed its leader asks first whether it would win
 * (pre-vote, section 9.6), so one that was cut off disturbs nobody when it returns. Members that hear a leader do not
 * answer candidates (section 4.2.3), and a leader that no quorum answers resigns: clients do not wait for one that can
 * do nothing. Messages of an old term are answered with the new one; without that, a member with a higher term and a
 * group that does not need its vote would ignore each other for ever.
 *
 * **Replication** (replication.ts, peer_progress.ts). Messages follow each other without waiting, within a window of
 * messages and bytes. A follower whose log differs names the last position that may be the same, by term, so a conflict
 * costs one round trip for each term and not for each entry. Lost messages are noticed by heartbeats that are answered
 * while an append is not.
 *
 * **Members** (member_changes.ts; lib/raft/membership). A member goes by the last configuration in its log, committed
 * or not. Changes of more than one voter go through a joint configuration, and a leader moves on by itself when a step
 * is committed. New members learn first, and get their vote when they keep pace.
 *
 * **Reads** (read_index_queue.ts, forwarded_reads.ts) see every write that was acknowledged before they began, on any
 * member. The leader proves by a round of heartbeats that it still leads (section 6.4). Turned down: answering on the
 * strength of the last round, which saves a round trip and is safe only while clocks run at about the same speed.
 *
 * **Snapshots** (snapshot_sender.ts, accept_snapshot.ts). The log that is held in memory is bounded. A member that
 * needs older entries gets the state machine in pieces, and after an interruption the rest. The log keeps what follows
 * a snapshot until it has arrived.
 *
 * **Invariants**, checked after every step of the simulated storms (testing/): at most one leader in a term; entries
 * with the same index and term are the same, and so is all before them; a leader has everything that was committed in
 * earlier terms; no two members commit different entries at one index; an answer is based on everything that any
 * earlier answer was based on. When faults end, there is a leader and everybody catches up.
 *
 * **Members are honest.** They may crash, stall, lose and delay messages, but they do not lie: the driver takes a
 * message only over a link to the member that it names as its sender. A member is one log: a machine that has lost its
 * disk, or got an old copy of it back, has forgotten votes and acknowledged entries, and joins under a new id.
 *
 * **Turned down.** Multi-Paxos and Viewstamped Replication do the same with as many messages; Raft has the better
 * described edge cases, and operators who know it. A leaderless protocol (EPaxos) saves a round trip between
 * continents, and its recovery has had errors for years. Callbacks to a storage interface, as hashicorp/raft has them:
 * then the core waits for the disk, and a simulator has to wait with it. Holding messages back in the driver until a
 * write is done, as etcd asks of its users: the most important rule would stand in the part that is simulated least.
 * Configurations that count from when they are applied, as in etcd: a member would have to know how far it had applied
 * the log before it could vote for itself.
 */
export type { Entry, EntryKind, Position } from "./log_entry.ts";
export { CHUNK_BYTES_MAX, COMMAND_BYTES_MAX, SNAPSHOT_ID_BYTES_MAX } from "./raft_limits.ts";
export type { Message } from "./raft_message.ts";
export { decodeMessage, encodeMessage } from "./message_codec.ts";
export { DEFAULTS } from "./options.ts";
export type { Output } from "./driver_output.ts";
export { Raft } from "./raft.ts";
export type { Base, Snapshot, SnapshotChunk, SnapshotPiece, SnapshotPieceRequest } from "./snapshot.ts";
export type { RaftStatus } from "./status.ts";
export { foundingState, NOTHING_STORED, type StoredState } from "./stored_state.ts";
export type { Ballot, Write } from "./pending_disk_writes.ts";
