/**
 * The system calls that the runtime does not offer. Everything else goes through the runtime.
 *
 * - The process at the other end of a Unix socket, and whether a pipe still has a reader.
 * - A lock that is released when its owner dies, and finding that owner.
 * - A process's ancestors, and the exit status of a child that the runtime did not start.
 * - All descendants of a process, and a watcher that kills them when it ends.
 * - Replacing this process by another program (exec).
 * - A kernel timer that kills this process even if it hangs.
 * - Yielding the processor, and moving to another one.
 * - Confining this process: Landlock, seccomp, capabilities, a read-only /dev, private mounts.
 * - Flushing the drive's cache on macOS, where fsync does not.
 * - Shared memory, and passing a descriptor to another process.
 * - Notifying systemd.
 * - Suppressing ICMP errors on UDP sockets, and filtering incoming datagrams.
 * - Dropping a datagram that the kernel refuses to send.
 * - Aborting an unanswered TCP connect, and retransmitting lost segments sooner.
 * - Sending many datagrams in one call, and receiving them through io_uring.
 *
 * The files are in `files/`, `process/`, `memory/`, `sockets/` and `confinement/`; `ffi/` loads libc for all of them.
 * `file_calls/`, `file_events/`, `namespaces/`, `tcp_clients/` and `tcp_listeners/` are for Linux only, and each has its own `mod.ts`.
 *
 * **Locks** are `flock`s. Such a lock belongs to the open file: it ends when the last descriptor is closed, and the
 * kernel closes a process's descriptors however it dies. Turned down: lock files with a pid inside, because a crash
 * leaves them behind and pids are reused; `fcntl` locks, because any `close` of the same file in the process drops
 * them, even one by a library.
 *
 * **The peer of a socket** comes from a socket option. Turned down: `/proc/net/unix`, which is racy and exists only on
 * Linux.
 *
 * **Shared memory** is a memfd on Linux: a file without a name. A killed process leaves nothing behind, there is no
 * name to guess, and a full file system does not matter. The peer opens `/proc/PID/fd/N`, with the pid that the kernel
 * reports for the socket's other end. Where the kernel forbids that, as in a sandbox, the descriptor is sent over a
 * socket. macOS has no memfd: there the memory has a name, which is removed as soon as the peer has mapped it.
 * `docs/internals/decisions/0016-shared-memory-is-a-memfd.md` has the alternatives.
 *
 * **A bad mapping kills the process with a signal**, so every cause is ruled out before the first access.
 * - The file is truncated (SIGBUS): the size of a memfd is sealed, and a memfd without the seals is refused. macOS
 *   allows setting the size only once.
 * - The kernel cannot allocate a page (SIGBUS): pages are allocated in advance, by a call that can return an error.
 * - The address is no longer mapped (SIGSEGV): only the garbage collector unmaps, because it knows whether a view is
 *   left. An earlier release maps private zero pages over the range.
 * - The peer's handle may name any file. The file is checked before it is opened, because opening a pipe may block and
 *   opening a device may have side effects, and checked again afterwards.
 *
 * **libc** is called through bun:ffi. It is loaded on first use, so a command that does not need it pays neither the
 * start-up time (0.5 ms) nor the memory (200 KB). The differences between platforms are in one table,
 * `ffi/platform_table.ts`; no struct layout and no constant appears anywhere else, except in the files that only Linux
 * needs: those four folders, io_uring, confinement, and the passing of descriptors.
 */
export { anonymousFile } from "./files/anonymous_file.ts";
export { restrictToOwner } from "./files/restrict_to_owner.ts";
export { controlGroups } from "./process/own_cgroups.ts";
export { bootMs, dieAt, killTimerId } from "./process/self_kill_timer.ts";
export { dropDatagrams } from "./sockets/datagram_filter.ts";
export { ignoreDatagramErrors } from "./sockets/ignore_datagram_errors.ts";
export { shareDatagramPort } from "./sockets/share_datagram_port.ts";
export { DatagramRing } from "./sockets/io_uring_datagram_ring.ts";
export { datagramDescriptors, enlargeReceiveBuffer, setSegmentBytes } from "./sockets/datagram_tuning.ts";
export * from "./sockets/tcp_tuning.ts";
export { descriptorOf, enlargeAcceptQueue } from "./sockets/accept_queue.ts";
export { RawDatagramSocket } from "./sockets/raw_datagram_socket.ts";
export {
  bindMessageSocket,
  canPassDescriptors,
  type DescriptorMessage,
  receiveDescriptors,
  sendDescriptors,
  sendNow,
  socketPair,
  wakeListener,
} from "./sockets/descriptor_passing.ts";
export { isWorking, setNice, treeCpuMs } from "./process/process_threads.ts";
export { notifySystemd } from "./sockets/notify_systemd.ts";
export { QUIET_ALLOCATOR } from "./memory/allocator_settings.ts";
export { canOpenMemfdOf, createMemfd, receiveMemfd } from "./memory/memfd.ts";
export { drainMicrotasks } from "./process/drain_microtasks.ts";
export { leaveProcessor, requestShortSlices, runnableThreads, yieldProcessor } from "./process/cpu_scheduling.ts";
export type { SharedMemoryKind } from "./ffi/platform_table.ts";
export { createSharedMemory, openSharedMemory } from "./memory/shared_memory.ts";
export type { SharedMemory, SharedMemoryHandle } from "./memory/mapped_memory.ts";
export { exitAtOnce } from "./process/exit_at_once.ts";
export { execute, inheritable, releaseSignals } from "./process/execve.ts";
export { isHungUp, isReadableWithin, readableAmong } from "./files/poll_descriptor.ts";
export { jsonIfReadable, namesIfPresent, namesIfReadable, textIfReadable } from "./files/read_if_readable.ts";
export { inheritedMark, markWithDescendants } from "./process/inherited_rlimit_mark.ts";
export { descriptorLimit } from "./process/open_files_limit.ts";
export { reapChild, reapChildren } from "./process/reap_children.ts";
export { leadSession } from "./process/session_leader.ts";
export { FolderScanCache } from "./files/folder_scan_cache.ts";
export { LockRegister } from "./files/lock_register.ts";
export { tryLockExclusive, tryLockShared } from "./files/file_lock.ts";
export * from "./sockets/listening_ports.ts";
export { DRAINING_NAME, setProcessName } from "./process/process_name.ts";
export { identityOf, type ProcessEntry, processEntry, type ProcessIdentity } from "./process/process_table_entry.ts";
export { allPids, commandOf, environmentOf, ownArgumentBytes } from "./process/process_list.ts";
export { redirect } from "./files/redirect_descriptor.ts";
export { type Credentials, hasPeerEnded, peerCredentials } from "./sockets/peer_credentials.ts";
export {
  carriesSandboxMark,
  isMarkedAsSandboxed,
  markAsSandboxed,
  markingCommand,
  sandboxMarkOf,
} from "./confinement/sandbox_mark.ts";
export { flushDriveCache, syncFile, syncFileSystem, syncPath } from "./files/sync_path.ts";
export { isDevFdDup, positionOf, rereadableFile } from "./files/rereadable_file.ts";
export * from "./memory/available_memory.ts";
export { isReadOnly, unlessReadOnly } from "./files/read_only_disk.ts";
export { effectiveUserId } from "./process/effective_user.ts";
export { createFile, replaceFile } from "./files/atomic_write.ts";
export { privateMemoryBytes, privateMemoryBytesOf } from "./memory/private_memory_usage.ts";
export * from "./confinement/landlock.ts";
export { type Capability, closeToOtherProcesses, dropPrivileges } from "./confinement/drop_privileges.ts";
export { passesOnLowPorts, withholdLowPorts, withLowPorts } from "./confinement/low_port_capability.ts";
export { type FolderMount, mountPrivately } from "./confinement/private_mounts.ts";
export { canMount, makeDevicesReadOnly, ownsDevices } from "./confinement/read_only_devices.ts";
export { refuseAmbientCapabilities, restrictBySeccomp, seccompFilter } from "./confinement/seccomp.ts";
export { hasMarkOf, markStart } from "./process/child_rlimit_mark.ts";
export { displayPath } from "./files/display_path.ts";
export { whyUnloadable } from "./files/unloadable_module_path.ts";
export { pidFilesIn, removePidFilesBefore } from "./files/pid_files.ts";
export { closingOnFailure, ownedFile } from "./files/owned_file.ts";
export { holdSocket } from "./files/held_socket.ts";
export { removedAtEnd } from "./files/removed_at_end.ts";
export { collectBytes, readBoundedFile } from "./files/read_bounded.ts";
export { makeTemporaryFolder } from "./files/make_temporary_folder.ts";
export { runChild } from "./process/run_child.ts";
export { enlargePipe, makePipe, type Pipe } from "./files/make_pipe.ts";
export { descendantUsage, ownUsage, ProcessTree, treeRootOf } from "./process/process_tree.ts";
export { TreeWatcher } from "./process/tree_watcher.ts";
export { pauseAfter, PolledPipe } from "./files/polled_pipe.ts";
export { sha256OfFile } from "./files/sha256_of_file.ts";
