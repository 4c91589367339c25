/**
 * Puts off the syncs of SQLite's rollback journal while two followers protect the data. Without a pragma, each commit
 * waits for four syncs, and the gate then waits for the followers anyway, once for many commits.
 *
 *     the service's code ── fsync ──▶ a thread of the worker ── with a `SyncPermit`: returns at once
 *                                                            └─ without one: the kernel syncs
 *
 * A worker whose commits queue up asks for the permit (`commit_load.ts`), and the data's owner grants it
 * (`replication/sync_deferral.ts`). Until the first grant, the worker has neither the thread nor its seccomp filter.
 *
 * **The risk.** SQLite orders its writes by these syncs. A power cut may therefore leave the owner's database *torn*,
 * and not merely old. A crash of a process cannot, because the kernel has all writes in order.
 *
 * **Why no answered write is lost.**
 * 1. The permit exists only while each record that may be in the store has two followers in sync and allows a failover.
 *    The owner's disk does not count then (`needsOwnSync`): an answered write is synced on both followers, and a crashed
 *    owner recovers from them. That holds also if all nodes lose their power at once.
 * 2. The owner stores `CopyState.mayBeTorn` before it grants the permit. So it knows after a reboot.
 * 3. A copy that has crashed with that mark does not own the data, not even by `cell data takeover`, and a node's backup
 *    leaves it out. It keeps the mark as a follower until it has a whole batch.
 * 4. Before the owner proposes any other record, it revokes the permit, syncs the files, and only then removes the mark.
 *    The thread checks the permit after the writes that a sync stands for, so the owner's sync covers every skipped one.
 *    It does the same when the load ends, when a follower lags, and when it releases the data.
 * 5. The permit is a lock with a deadline. It ends when the agent exits or stalls, and no agent of an earlier version
 *    grants it. The next agent finds the mark, and goes on with step 4. Followers notice nothing of all this.
 *
 *     to begin:  the disk gets the mark ▶ the permit is granted
 *     to end:    the permit is revoked ▶ the files are synced ▶ the disk loses the mark ▶ the record changes
 *
 * Meanwhile the owner syncs the files in the background, so that a failing disk still shows. If a sync fails, the owner
 * keeps the mark, and stops as if it had crashed. Files that are not copied are always synced (`commit_syncs.ts`).
 *
 * **Where nothing is put off:** with a large database, whose journals would be gone before the capture has read them;
 * before Linux 5.19; below another seccomp listener; and without a sandbox, unless the user is root. The filter needs
 * `no_new_privs` there, which would break `sudo`.
 *
 * **Turned down.**
 * - Other programs, such as Python's. A signal makes an intercepted `fsync` fail with EINTR unless its handler has
 *   SA_RESTART, and SQLite then fails the commit. The filter would also need its thread from the program's start.
 * - Setting `PRAGMA synchronous = OFF` for the program. It cannot be taken back within a transaction, so the loss of a
 *   follower would wait for the program.
 * - Putting off the syncs of WAL mode. A worker cannot see whether it makes any, and with NORMAL it would risk its
 *   database for no gain.
 */
export { SyncDeferrer } from "./sync_deferrer.ts";
