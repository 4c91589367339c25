/**
 * The state machine of the replicated store. Each member applies the same log of commands, and so has the same keys and
 * values. The store has ordered keys with revisions, transactions, leases, watches, sessions and permissions, much like
 * etcd. It uses no I/O, clock or randomness.
 *
 * **How to drive it.** `encodeCommand` creates the log entries. Every member passes them to `KeyValueStore.apply` in
 * order, and calls `skip` for entries that are not commands. `range` and `changes` answer reads. For a linearizable
 * read, the member first confirms the read with lib/raft; so does a watch that resumes on another member. `checkpoint`
 * serializes the store in pieces while it keeps running, and `CheckpointLoader` builds a store from those pieces.
 *
 * **Determinism.** `apply` depends only on the state and the command. So configurable limits are part of the state, the
 * caller's name is in the command, and time enters only as commands that end leases. Even malformed bytes get an
 * answer. The one exception is a command in a newer format: other members have applied it, so a member that skipped it
 * would diverge forever. The member stops, and resumes there once it is upgraded. So a leader may use a new kind of
 * command only when all members can read it.
 *
 * **Short commands.** A slow command delays heartbeats, and does so again when the log is replayed. So one command
 * changes a bounded number of keys, and leases with more keys in total are ended by several commands.
 *
 * **Revisions.** The store's revision grows by one with each command that changes keys. Keys are in a copy-on-write B+
 * tree (btree/ordered_map.ts). A snapshot (`hold`) costs nothing, and after each snapshot a write copies the nodes that
 * it changes once.
 *
 * **History.** Recent changes are kept with their previous values, limited in number and size. A watch reads them from
 * a revision on. Undoing them reconstructs an older revision, so any member can serve the next page of a range for as
 * long as the changes are kept. Old changes are dropped automatically. A reader that needs them gets an error with the
 * revision at which to start again.
 *
 * **Leases** expire when the leader decides so (`LeaseClock`). A new leader restarts every lease's TTL, and dates
 * that back for an agent's short lease, as far as its election proves silence. A keep-alive needs no log entry: the
 * leader proves that it still leads before it answers. A lock is a queue of keys with leases (lock_queue.ts), and its
 * fencing token is the revision at which the owner's key was created.
 *
 * **Sessions.** A client numbers its requests, and gets the stored answer when it repeats one. Refusals are stored too.
 * An ended session refuses all requests, since the store no longer knows which of them were applied.
 *
 * **Permissions.** The caller that changes the rules must stay an admin of all keys, so a typo cannot lock everybody
 * out. A lease belongs to the caller that created it (lease_access.ts). Otherwise other callers could attach keys to
 * it, or keep a lock from being released.
 *
 * **Invariants**, tested against a simple model and in the fault simulations of lib/raft: the same log gives the same
 * checkpoint bytes, whichever checkpoints were loaded on the way; a refused command changes nothing; a watch that
 * follows `next` sees each change once; one lease at a time holds a lock, and fencing tokens increase; a numbered
 * request is applied once.
 *
 * **Rejected alternatives.** SQLite for the state: a checkpoint while it serves needs a second connection and a growing
 * log, and it uses megabytes when empty. Multiple versions of each key, as in etcd: they need compaction and
 * defragmentation, which an operator has to know about. Keep-alives in the log: ten thousand idle clients would write
 * all day. Expiring leases by each member's own clock: the clocks differ.
 */
export { isAgentsKey, usesOnlyAgentsKeys } from "./agent_keys.ts";
export type { Answer, Page, Result } from "./answer.ts";
export { decodeAnswer, encodeAnswer } from "./codec/answer_codec.ts";
export { CheckpointLoader } from "./checkpoint/checkpoint_loader.ts";
export type { Action, Condition, NumberedRequest, Operation, RangeOptions, Transaction } from "./command.ts";
export { encodeCommand } from "./codec/command_codec.ts";
export type { KeyValue } from "./key_entry.ts";
export type { Change } from "./change_history.ts";
export { LeaseClock, OWNER_SHARE } from "./lease_clock.ts";
export { noLease } from "./leases.ts";
export { OPERATIONS_MAX, VALUE_BYTES_MAX } from "./store_limits.ts";
export { COMMAND_HOLDER, enterQueue, LOCK_KEYS, lockKey, positionInQueue } from "./lock_queue.ts";
export { type Selection, selectsKey, selectsPrefix } from "./key_selection.ts";
export type { Settings } from "./store_settings.ts";
export { KeyValueStore } from "./key_value_store.ts";
