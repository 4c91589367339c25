/**
 * The disk storage of one member: its Raft log and vote, and the newest checkpoint of its state machine.
 *
 * **The files.** `NNNNNNNNNN.log` are the log (log_record.ts has the format). A new file begins every 16 MiB and
 * repeats all current metadata, so old files can be removed. `ID.checkpoint` is a saved state machine, or a snapshot
 * that another member is sending. A checkpoint takes effect through a log record, which is written once the file is
 * synced. So one record atomically replaces the state machine, the log and its base, and no file is ever renamed.
 * `lock` keeps a second process out.
 *
 * **Group commit.** Writes that arrive during a sync form the next group. A group has a checksum, and after a crash is
 * either complete or absent. The next group is written only after the previous group is synced.
 *
 * **Torn writes and corruption.** A crash can tear only the last group. That group is truncated, since it was never
 * acknowledged. If intact data follows a broken group, the disk has lost synced data: the store then refuses to open,
 * reports the position, and changes nothing. When no group follows, a mark on the next page records that the last group
 * was synced. The distinction matters, because a member that forgets acknowledged entries can lose them for the whole
 * Raft group ("Protocol-Aware Recovery for Consensus-Based Storage", Alagappan et al. 2018).
 *
 * **A failed sync** stops the store, and is not retried: the kernel may have dropped the write while the page cache
 * still shows it ("Can Applications Recover from fsync Failures?", Rebello et al. 2020). For the same reason, the next
 * start rewrites the last group before relying on it.
 *
 * **The event loop never waits for the disk**: all operations run on the runtime's I/O threads. A store occupies one
 * thread while it syncs, and a second while it saves a checkpoint. On two cores those are all the threads, so a process
 * that does other file I/O should be started with UV_THREADPOOL_SIZE=8.
 *
 * **Tested** by fault simulations on a simulated disk (testing/), which reorders operations and loses, tears and
 * damages data wherever a real disk may. `injected_bugs.story.ts` shows that the simulations find bugs.
 *
 * **Rejected alternatives**: SQLite, see `docs/internals/decisions/0032-the-log-is-our-own.md`; and reading entries
 * back from the disk, since the core keeps all entries that it may need in memory.
 */
export { FolderDisk, LOCK_FILE } from "./folder_disk.ts";
export { RaftLogStore } from "./raft_log_store.ts";
