/**
 * Keeps the agent running when a disk other than the home's stops answering, such as a lost NAS or a failing drive.
 *
 * The agent reads and writes data folders synchronously, and nothing can interrupt such a call. So it is replaced: a
 * thread probes the disks (`watchdog_thread.ts`), and a waiting shell becomes the next agent (`successor.ts`). That agent
 * adopts the workers and their leases as after a crash, and touches no folder of the silent disk until the disk answers
 * (`disk_watch.ts`, and `hungDisks` in `lib/host/home`). A node with one disk has neither the thread nor the shells.
 *
 * **Replacing is not giving up.** The shortest lease outlasts a stall of only 2.5 s, so a blocked agent is replaced
 * within a second. But the disk is in doubt until it has been silent for `HUNG_MS`: its services keep their leases, and
 * their writes wait. Only then does the node give their data up and report `disk-hung`. A disk that answers in time is
 * slow, and may block the agent until `HUNG_MS` for a day, or each of its stalls would replace the agent.
 *
 * Turned down:
 * - File calls in a thread for each disk. The captures, copies and backups share tables and buffers with the replicas,
 *   so all of `lib/data` would move, and each write would cross threads twice more.
 * - Probing before each call. A busy service touches its disk before any probe could tell.
 * - An `exec`, as in an upgrade. It waits for all threads to end, which one that waits for a drive never does.
 * - Probes or a successor that start only when needed. A child closes its parent's files, and that waits for a NAS.
 */
export { hungDiskFindings, watchDisks } from "./disk_watch.ts";
