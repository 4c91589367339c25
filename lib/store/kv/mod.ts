/**
 * The state machine of the replicated store. Each member applies the same log of commands, and so has the same keys and
 * values. The store has ordered keys with revisions, transactions, leases, watches, sessions and permissions, much like
 * etcd. No I/O, no clock, no chance.
 *
 * **How to drive it.** `encodeCommand` makes the entries of the log. Every member gives them to `KeyValueStore.apply`, in
 * order, and entries that are not commands to `skip`. `range` and `changes` answer reads. A member that has to see what
 * others have written confirms the read first (lib/raft), and a watch does so when it comes to another member.
 * `checkpoint` gives the store in pieces while it goes on, and `CheckpointLoader` makes one from them.
 *
 * **The same everywhere.** What `apply` does depends on the state and the command alone. So limits that can be changed
 * are part of the state, the name of the caller is in the command, and time comes as commands that end leases. Any bytes
 * get an answer. The one exception is a command of a newer version: the others have done it, so a member that skips it
 * would differ from them for ever. It stops, and goes on from there when it is updated. So a leader may use a new kind of
 * command only when all members can read it.
 *
 * **Short steps.** A command that takes long holds up heartbeats, and again when the log is replayed. So one command
 * changes a bounded number of keys, whatever its operations are, and leases that have more end in several.
 *
 * **Revisions.** The store's revision grows by one with each command that changes keys. Keys are in a B+ tree whose nodes
 * are shared by all states that have them (btree/ordered_map.ts), so holding a state costs nothing, and a write copies what it
 * changes, once after each hold.
 *
 * **History.** The last changes are kept with the values before them, in bounds of number and size. A watch reads them
 * from a revision on. Taking them back gives the keys of an older revision, for the next page of a range: on any
 * member, and as long as the changes are kept. Old changes go by themselves. A reader that needs them gets an error
 * with the revision at which to begin again.
 *
 * **Leases** end when the leader says so (`LeaseClock`). It counts the full time of each anew when it is elected. A
 * keep-alive needs no entry in the log: the leader proves that it still leads before it answers. A lock is a queue of keys
 * with leases (lock_queue.ts), and the revision in which the holder's key was created is its fence.
 *
 * **Sessions.** A client numbers its requests, and gets the stored answer when it repeats one. Refusals are stored too. A
 * session that has ended refuses everything, since nobody knows any more what was done.
 *
 * **Permissions.** The caller that changes the rules stays an admin of all keys, so no typing error locks everybody
 * out. A lease belongs to the caller that got it (lease_access.ts): else others could put keys on it, or keep a lock
 * from being free.
 *
 * **Invariants**, tested against a plain model and in the storms of lib/raft: the same log leads to the same bytes of a
 * checkpoint, whatever checkpoints were loaded on the way; a refused command changes nothing; a watch that follows
 * `next` sees each change once; one lease at a time holds a lock, and fences grow; a numbered request is done once.
 *
 * **Turned down.** SQLite for the state: a checkpoint while it serves needs a second connection and a log that grows,
 * and it takes megabytes when it is empty. Versions of each key, as in etcd: they have to be compacted and
 * defragmented, and an operator has to know of both. Keep-alives in the log: ten thousand idle clients would write all
 * day. Leases that end by the clocks of all members: these differ.
 */
export type { Answer, Page, Result } from "./answer.ts";
export { decodeAnswer, encodeAnswer } from "./codec/answer_codec.ts";
export { CheckpointLoader } from "./checkpoint/checkpoint_loader.ts";
export type { Action, Command, Condition, NumberedRequest, Operation, RangeOptions, Transaction } from "./command.ts";
export { decodeCommand, encodeCommand } from "./codec/command_codec.ts";
export type { KeyValue } from "./key_entry.ts";
export type { Change } from "./change_history.ts";
export { LeaseClock, OWNER_SHARE } from "./lease_clock.ts";
export { noLease } from "./leases.ts";
export { KEY_BYTES_MAX, OPERATIONS_MAX, PIECE_BYTES_MAX, VALUE_BYTES_MAX } from "./store_limits.ts";
export { enterQueue, lockKey, type LockPosition, positionInQueue } from "./lock_queue.ts";
export { type Access, EVERYBODY } from "./permissions.ts";
export { type Selection, selectsPrefix } from "./key_selection.ts";
export { DEFAULT_SETTINGS, type Settings } from "./store_settings.ts";
export { KeyValueStore } from "./key_value_store.ts";
