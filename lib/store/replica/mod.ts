/**
 * The driver of one store member. `Replica` connects the consensus core (`lib/raft`), the disk (`../storage`) and the
 * key-value store (`lib/store/kv`), following the rules that those modules document. `CommandSubmitter` passes the
 * clients' requests to the group.
 *
 * **Batching.** The messages, commands and reads from one turn of the event loop are processed together in the next
 * turn, and share a message, an fsync and a round of heartbeats. A long run of committed entries is applied over
 * several turns, so that heartbeats continue.
 *
 * **A command is applied once, across leader changes.** A client may call any member, and its call survives a change of
 * leader. Each command has a tag in the log: an id for the run of the member that received it, and a number. That
 * member also applies the log, so it learns the command's outcome whichever leader it was sent to. If an entry of a
 * later term is applied first, the command can never commit, and is proposed again. This needs no stored state. The
 * outcome is unknown only if a snapshot replaces the entries, after minutes without a link; the error then says so.
 * Using the store's sessions for this was rejected: they are for clients that retry after their member has died, and
 * cost memory on every member.
 *
 * **Leases** (lease_expirer.ts) are timed only by the leader.
 *
 * **Checkpoints** (checkpoint_saver.ts). The store is saved while it serves, once the log has grown enough since the
 * last checkpoint. Saving at shutdown was rejected: with a million keys that takes 1.3 s of processor time, while
 * replaying the log at the next start takes at most 0.8 s.
 */
export { CommandSubmitter } from "./command_submitter.ts";
export type { Submission } from "./forwarded_command_deduplicator.ts";
export { Replica } from "./replica.ts";
export type { Founding, ReplicaObserver } from "./replica_options.ts";
export { loadSnapshot, readWholeStore, restoreStore, type WholeStore } from "./store_loader.ts";
