/**
 * The system calls that the runtime does not offer. Everything else goes through the runtime.
 *
 * - The process at the other end of a Unix socket, and whether a pipe still has a reader.
 * - A lock that dies with its holder, and who holds it.
 * - A process's ancestors, and the exit status of a child that the runtime did not start.
 * - All descendants of a process, and a watcher that ends them with it.
 * - Replacing this process by another program (exec).
 * - A kernel timer that kills this process, whatever it does then.
 * - Yielding the processor, and moving to another one.
 * - Confining this process: Landlock, seccomp, capabilities, a read-only /dev.
 * - Emptying the drive's cache on macOS, where fsync does not.
 * - Shared memory, and passing a descriptor to another process.
 * - Not hearing of datagrams that did not arrive, nor of some that did.
 * - Losing a datagram that the kernel refuses to send.
 * - Abandoning a TCP connect that nobody answers, and resending lost segments sooner.
 * - Sending many datagrams as one, and receiving them through io_uring.
 *
 * The files stand in `files/`, `process/`, `memory/`, `sockets/` and `confinement/`; `ffi/` opens libc for all of them.
 *
 * **Locks** are `flock`s. Such a lock belongs to the open file: it ends when the last descriptor is closed, and the
 * kernel closes the descriptors of a process that dies in any way. Turned down: lock files with a pid inside, because a
 * crash leaves them behind and pids are used again; `fcntl` locks, because any `close` of the same file in the process
 * drops them, and a library may do that behind our back.
 *
 * **The peer of a socket** is asked of the kernel. Turned down: `/proc/net/unix`, which is racy and exists on Linux
 * only.
 *
 * **Shared memory** is a memfd on Linux: a file without a name. A killed process leaves nothing behind, nobody can
 * guess a name, and a full file system is not in the way. The peer opens `/proc/PID/fd/N`, with the pid that the kernel
 * gives for the socket's other end. Where the kernel forbids that, as in a sandbox, the descriptor is sent. macOS has
 * no memfd: there the memory has a name, which is removed as soon as the peer has it.
 * `docs/internals/decisions/0016-segments-have-no-name.md` has the alternatives.
 *
 * **A mapping that goes wrong ends the process by a signal**, so every cause is ruled out before the first touch.
 * - Somebody cuts the file off (SIGBUS): the size of a memfd is sealed for ever, and one without the seals is refused.
 *   macOS sizes shared memory only once.
 * - The kernel has no room for a page (SIGBUS): pages are allocated first, by a call that can fail.
 * - The address is no longer mapped (SIGSEGV): only the garbage collector unmaps, because it knows whether a view is
 *   left. An owner that is done earlier has private zeros put there.
 * - The peer's handle may name any file at all. It is looked at before it is opened, because a pipe may wait and a
 *   device may do things, and once more afterwards.
 *
 * **libc** is reached through bun:ffi. The first call that needs it opens it, so a command that asks the kernel nothing
 * pays neither the start-up time (0.5 ms) nor the memory (200 KB). Differences between platforms stand in one table,
 * `ffi/platform_table.ts`; no struct layout and no constant appears anywhere else, except in the files that only Linux needs:
 * io_uring, confinement, shared listening sockets, and the passing of descriptors.
 */
export { anonymousFile } from "./files/anonymous_file.ts";
export { restrictToOwner } from "./files/restrict_to_owner.ts";
export { controlGroups } from "./process/own_cgroups.ts";
export { bootMs, dieAt } from "./process/self_kill_timer.ts";
export { ignoreDatagramErrors } from "./sockets/ignore_datagram_errors.ts";
export { dropDatagrams, type DroppedDatagrams } from "./sockets/datagram_filter.ts";
export { loseNextDatagram } from "./sockets/lose_next_datagram.ts";
export { shareDatagramPort } from "./sockets/share_datagram_port.ts";
export { DatagramRing } from "./sockets/io_uring_datagram_ring.ts";
export { datagramDescriptors, enlargeReceiveBuffer, setSegmentBytes } from "./sockets/datagram_tuning.ts";
export { abandonConnect, canAbandonConnect, nextDescriptor, resendSooner, tcpBacklog } from "./sockets/tcp_tuning.ts";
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
export { canOpenMemfdOf, createMemfd, receiveMemfd } from "./memory/memfd.ts";
export { drainMicrotasks } from "./process/drain_microtasks.ts";
export { leaveProcessor, runnableThreads, yieldProcessor } from "./process/cpu_scheduling.ts";
export type { SharedMemoryKind } from "./ffi/platform_table.ts";
export {
  createSharedMemory,
  openSharedMemory,
  type SharedMemory,
  type SharedMemoryHandle,
} from "./memory/shared_memory.ts";
export { execute, inheritable, releaseSignals } from "./process/execve.ts";
export { isHungUp, isReadableWithin } from "./files/poll_descriptor.ts";
export { jsonIfReadable, namesIfReadable, textIfReadable } from "./files/read_if_readable.ts";
export { inheritedMark, markWithDescendants } from "./process/inherited_rlimit_mark.ts";
export { reapChild, reapChildren } from "./process/reap_children.ts";
export { leadSession } from "./process/session_leader.ts";
export { tryLockExclusive } from "./files/file_lock.ts";
export {
  mentionsPort,
  type OpenPort,
  openPorts,
  socketsOf,
  type TcpListener,
  tcpListeners,
} from "./sockets/listening_ports.ts";
export { DRAINING_NAME, setProcessName } from "./process/process_name.ts";
export { type ProcessEntry, processEntry } from "./process/process_table_entry.ts";
export { allPids, commandOf, environmentOf, ownArgumentBytes } from "./process/process_list.ts";
export { redirect } from "./files/redirect_descriptor.ts";
export { type Credentials, hasPeerEnded, peerCredentials } from "./sockets/peer_credentials.ts";
export { carriesSandboxMark, isMarkedAsSandboxed, markAsSandboxed, sandboxMarkOf } from "./confinement/sandbox_mark.ts";
export { flushDriveCache, syncFile, syncPath } from "./files/sync_path.ts";
export { isDevFdDup, positionOf, rereadableFile } from "./files/rereadable_file.ts";
export {
  headroomIn,
  machineMemory,
  type Memory,
  memoryLimits,
  outOfMemoryKills,
  tightestMemory,
  tightestOf,
} from "./memory/available_memory.ts";
export { isReadOnly, unlessReadOnly } from "./files/read_only_disk.ts";
export { effectiveUserId } from "./process/effective_user.ts";
export { createFile, replaceFile } from "./files/atomic_write.ts";
export { privateMemoryBytes, privateMemoryBytesOf } from "./memory/private_memory_usage.ts";
export {
  isLandlockSwitchedOff,
  LANDLOCK_ALL_THREADS_ABI,
  landlockAbi,
  type LandlockAccess,
  type LandlockRules,
  restrictByLandlock,
  restrictSignals,
  scopeOwnSignals,
} from "./confinement/landlock.ts";
export { type Capability, dropPrivileges } from "./confinement/drop_privileges.ts";
export { withholdLowPorts, withLowPorts } from "./confinement/low_port_capability.ts";
export { canMakeDevicesReadOnly, makeDevicesReadOnly, ownsDevices } from "./confinement/read_only_devices.ts";
export { restrictBySeccomp, seccompFilter } from "./confinement/seccomp.ts";
export { hasMarkOf, markStart } from "./process/child_rlimit_mark.ts";
export { displayPath } from "./files/display_path.ts";
export { whyUnloadable } from "./files/unloadable_module_path.ts";
export { makeTemporaryFolder } from "./files/make_temporary_folder.ts";
export { runChild } from "./process/run_child.ts";
export { enlargePipe, makePipe, type Pipe } from "./files/make_pipe.ts";
export { descendantUsage, ownUsage, ProcessTree, treeRootOf } from "./process/process_tree.ts";
export { TreeWatcher } from "./process/tree_watcher.ts";
export { pauseAfter, PolledPipe } from "./files/polled_pipe.ts";
