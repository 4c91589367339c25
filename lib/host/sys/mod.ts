/**
 * The system calls that the runtime does not offer. Everything else goes through the runtime.
 *
 * - The process at the other end of a Unix socket, and whether a pipe still has a reader.
 * - A lock that dies with its holder, and who holds it.
 * - A process's ancestors, and the exit status of a child that the runtime did not start.
 * - Replacing this process by another program (exec).
 * - A kernel timer that kills this process, whatever it does then.
 * - Yielding the processor, and moving to another one.
 * - Confining this process: Landlock, seccomp, capabilities.
 * - Shared memory, and passing a descriptor to another process.
 * - Not hearing of datagrams that did not arrive, nor of some that did.
 * - Losing a datagram that the kernel refuses to send.
 * - Abandoning a TCP connect that nobody answers, and resending lost segments sooner.
 * - Sending many datagrams as one, and receiving them through io_uring.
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
 * `docs/decisions/0016-segments-have-no-name.md` has the alternatives.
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
 * `platform.ts`; no struct layout and no constant appears anywhere else, except in the files that only Linux needs:
 * io_uring, confinement, and the passing of descriptors.
 */
export { anonymousFile } from "./anonymous_file.ts";
export { closeToOthers } from "./close_to_others.ts";
export { controlGroups } from "./control_group.ts";
export { bootMs, dieAt } from "./death_timer.ts";
export { ignoreDatagramErrors } from "./datagram_errors.ts";
export { type Dispensable, dropDatagrams } from "./datagram_filter.ts";
export { loseNextDatagram } from "./datagram_loss.ts";
export { DatagramRing } from "./datagram_ring.ts";
export { datagramDescriptors, enlargeReceiveBuffer, setSegmentBytes } from "./datagram_tuning.ts";
export { abandonConnect, canAbandonConnect, nextDescriptor, resendSooner, tcpBacklog } from "./tcp_tuning.ts";
export { RawDatagramSocket } from "./raw_datagram_socket.ts";
export {
  bindForLetters,
  canPassDescriptors,
  knock,
  type Letter,
  receiveLetter,
  sendLetter,
  sendNow,
  socketPair,
} from "./descriptor_passing.ts";
export { canOpenMemfdOf, createMemfd, receiveMemfd } from "./memfd.ts";
export { drainMicrotasks } from "./microtasks.ts";
export { leaveProcessor, runnableThreads, yieldProcessor } from "./processor.ts";
export type { SharedMemoryKind } from "./platform.ts";
export { createSharedMemory, openSharedMemory, type SharedMemory, type SharedMemoryHandle } from "./shared_memory.ts";
export { execute, inheritable, releaseSignals } from "./execute.ts";
export { isHungUp, isReadableWithin } from "./hang_up.ts";
export { namesIfReadable, textIfReadable } from "./if_readable.ts";
export { inheritedMark, markWithDescendants } from "./inherited_mark.ts";
export { reapChild, reapChildren } from "./reap.ts";
export { leadSession } from "./lead_session.ts";
export { tryLockExclusive } from "./lock.ts";
export { mentionsPort, type OpenPort, openPorts, socketsOf } from "./open_ports.ts";
export { type ProcessEntry, processEntry } from "./process_entry.ts";
export { allPids, commandOf, environmentOf, ownArgumentBytes } from "./process_texts.ts";
export { redirect } from "./redirect.ts";
export { type Credentials, hasPeerEnded, peerCredentials } from "./peer.ts";
export { carriesSandboxMark, isMarkedAsSandboxed, markAsSandboxed, sandboxMarkOf } from "./sandbox_mark.ts";
export { syncPath } from "./sync_path.ts";
export {
  machineMemory,
  type Memory,
  memoryLimits,
  outOfMemoryKills,
  roomIn,
  tightestMemory,
  tightestOf,
} from "./memory_limits.ts";
export { isReadOnly, unlessReadOnly } from "./read_only.ts";
export { effectiveUserId } from "./user.ts";
export { createFile, replaceFile } from "./whole_file.ts";
export { privateMemoryBytes, privateMemoryBytesOf } from "./private_memory.ts";
export {
  LANDLOCK_ALL_THREADS_ABI,
  landlockAbi,
  type LandlockAccess,
  type LandlockRules,
  restrictByLandlock,
  restrictSignals,
  scopeOwnSignals,
} from "./landlock.ts";
export { type Capability, dropPrivileges } from "./privileges.ts";
export { restrictBySeccomp, seccompFilter } from "./seccomp.ts";
export { hasMarkOf, markStart } from "./start_mark.ts";
export { shownPath } from "./shown_path.ts";
export { whyUnloadable } from "./loadable_path.ts";
export { makeTemporaryFolder } from "./make_temporary_folder.ts";
