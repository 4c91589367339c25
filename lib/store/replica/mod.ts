/**
 * One member at work. `Replica` drives the consensus core (`lib/raft`), the disk (`../storage`) and the key-value store
 * (`lib/store/kv`), by the rules in their essays. `CommandSubmitter` passes the clients' requests to the group.
 *
 * **A turn.** Messages, commands and reads of one turn of the event loop are acted on together in the next: they share a
 * message, a sync and a round of heartbeats. Many committed entries are applied in several turns, so heartbeats go on.
 *
 * **A command runs once, under any leader.** A client may call any member, and its call outlives a change of the
 * leader. Each command has a tag in the log: the incarnation of the member that took it, and a number. That member sees the
 * log, too, so it learns what became of the command wherever it was sent. If a later term has begun in the log without
 * it, it will never come, and is proposed again. So nobody has to guess, and nothing of this is stored. Only when a
 * snapshot has stood in for the entries, after minutes without a link, is the outcome unknown; the error says so.
 * Turned down: the store's sessions for this. They are for clients that call again after their member has died, and
 * cost memory on every member.
 *
 * **Leases** (lease_expirer.ts) are counted by the leader alone.
 *
 * **Saving** (checkpoint_saver.ts). The store is saved while it serves, when the log since the last time has grown enough.
 * Turned down: saving it when a member ends. With a million keys that takes 1.3 s of processor time, and the next start needs
 * 0.8 s at most to apply the log instead.
 */
export { CommandSubmitter } from "./command_submitter.ts";
export type { Submission } from "./forwarded_command_deduplicator.ts";
export { Replica } from "./replica.ts";
export type { Founding, ReplicaObserver } from "./replica_options.ts";
export { readWholeStore, restoreStore, type WholeStore } from "./store_loader.ts";
