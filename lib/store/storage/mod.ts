/**
 * The disk of one member: what it must not forget, and the newest saved state of its state machine.
 *
 * **The files.** `NNNNNNNNNN.log` are the log (log_record.ts has its form). A new one begins every 16 MiB and repeats all
 * that still counts except the entries, so old ones can be removed. `ID.checkpoint` is a saved state machine, or one that
 * another member is sending. It counts once the log says so, and the log says so once the file is synced. So one record
 * replaces state machine, log and base in one step, and no file is ever renamed. `lock` keeps a second process away.
 *
 * **One sync for many writes.** Writes that come during a sync form the next group. A group has a checksum, and is there
 * after a crash as a whole or not at all. The next one is written when it is synced.
 *
 * **Torn or damaged.** Only the last group can be cut short by a crash. It is cut off, since nobody was told that it is
 * stored. If anything whole follows a broken group, the disk has lost data that was stored once: the store does not
 * open, names the place, and changes nothing. When no group follows, a mark on the next page says that the last one was
 * synced. Telling the two apart matters: a member that forgets entries which it has acknowledged can lose them for the
 * whole group ("Protocol-Aware Recovery for Consensus-Based Storage", Alagappan et al. 2018).
 *
 * **A sync that fails** ends the store, and is not repeated: the system may have dropped the bytes and still show them
 * ("Can Applications Recover from fsync Failures?", Rebello et al. 2020). That is also why the next start writes the last
 * group once more before it counts.
 *
 * **The event loop never waits for the disk**: all operations run in the runtime's threads. While it syncs, a store holds
 * one of them, and a second one while it saves a checkpoint. On two cores there are no more: a process that also does
 * other things with files should be started with UV_THREADPOOL_SIZE=8.
 *
 * **Tested** by storms on a simulated disk (testing/), which does operations in any order and loses, tears and damages
 * what it may. `injected_bugs.test.ts` shows that they find mistakes.
 *
 * **Turned down**: SQLite, see `docs/internals/decisions/0032-the-log-is-our-own.md`. Entries that are read back from the disk: the
 * core holds in memory what it may need.
 */
export { FolderDisk, LOCK_FILE } from "./folder_disk.ts";
export { RaftLogStore } from "./raft_log_store.ts";
