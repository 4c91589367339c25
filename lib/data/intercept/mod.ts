/**
 * Runs a database server, or a program with `open_files`, so that its files need not be read whole. inotify tells which
 * files have changed. This module adds which bytes, a way to make the program pause, and syncs that wait for the copies.
 *
 *     the program ── write ──▶ a thread of the worker ── the range ──▶ write log ──▶ the agent's capture
 *                 ── fsync ──▶ the output gate ── syncData ──▶ the agent ──▶ the copies
 *
 * The worker has the seccomp listener, because it outlives the agent. The *write log* is a ring in a file of the data
 * folder, so the program does not wait for the agent, and `cell exec` simply has a further log.
 *
 * **Invariants.**
 * - A call is in the log before it runs. The kernel does not report its end, so it counts as *running* until its thread
 *   calls again or exits. The capture reads its range again whenever it looks at the file meanwhile.
 * - Each call carries the file's size, so a truncation is noticed even if the file has grown again since.
 * - A call that cannot be described, a part of the ring that was overwritten, and a file event that no call explains all
 *   cost a reading of whole files, and never a change.
 * - The capture counts each file's writes, and so notices those of outside processes (`capture/outside_writes.ts`). On a
 *   full disk the program has no log, and counts as one of them.
 * - A mapping that can change a file waits until the store has that file as unprotected, and the gate knows of it.
 * - No program outlives its listener, without which every write fails: the worker ends then.
 * - A sync never fails for want of copies, because databases abort then. It waits.
 * - A *hold* delays the program's writes, and expires by itself. Soundness does not depend on it: the capture checks by
 *   itself that the folder stood still (`capture/folder_reader.ts`).
 *
 * **Turned down.**
 * - Sending only the synced file. A power cut could leave that state too, but MariaDB does not always recover from it.
 * - Letting answers pass a write whose sync is still waiting, unless `trust_fsync` allows it. A program may have answered
 *   between the two. `AnswerPause` delays the write instead.
 * - Letting a sync return before its round has arrived. Every answer would then have to wait at the gate.
 * - Making a write with `O_DSYNC` in the program's place, in order to hold its return. The listener would have to imitate
 *   its position, limits and errors. Answers wait after it instead (`synchronous_writes.ts`).
 * - Several rounds in flight. A database syncs its log under one lock, so it would not ask for a second one.
 * - Hashing a whole file at each sync: a commit would cost more the larger the database is.
 * - FUSE, which needs a device and a mount that the sandbox refuses; and LD_PRELOAD, which misses Go and static programs.
 * - Filtering a thread of the worker and spawning from there: the runtime's own writes would wait for the runtime.
 */
export { Interceptor, type InterceptorPorts } from "./interceptor.ts";
export { runLauncher } from "./launcher.ts";
export { removePidFiles } from "./pid_files.ts";
export { SynchronousWrites } from "./synchronous_writes.ts";
export { DISK_FULL, LOG_SUFFIX, type LogRecord, RECORDS, WriteLogReader } from "./write_log.ts";
