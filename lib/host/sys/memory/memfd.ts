import { closeSync, fchmodSync, ftruncateSync, openSync, readlinkSync, statSync } from "node:fs";
import { errorCode, orElse } from "../../../base/mod.ts";
import { attempt, errnoName, lastError } from "../ffi/errno.ts";
import { MappedMemory } from "./mapped_memory.ts";
import { memoryFunctions } from "./libc_bindings.ts";
import type { Credentials } from "../sockets/peer_credentials.ts";
import {
  ADD_SEALS,
  currentPlatform,
  DUPLICATE_CLOSING,
  GET_SEALS,
  MEMFD_FLAGS,
  MEMFD_NOT_EXECUTABLE,
  SEAL_SEALS,
  SEAL_SIZE,
} from "../ffi/platform_table.ts";
import { refusal, verifyOpen, verifyStats } from "./backing_file.ts";
import type { SharedMemory } from "./shared_memory.ts";

/** What `/proc` shows behind the descriptor of shared memory. */
const SHARED_LABEL = "cell";
const OWNER_READS_AND_WRITES = 0o600;
/** With what to do about it: the client is told, and a reason is short. Only older clients do not send their descriptor. */
const OTHER_NAMESPACE = "one in another (a sandbox or container): update the client, or use the Unix socket";

/** Memory without a name (memfd_create(2)): the kernel frees it with the last process that has it. Not allocated yet. */
export function createMemfd(byteCount: number, label = SHARED_LABEL): SharedMemory {
  const fd = newMemfd(label);
  return orClose(fd, () => {
    const what = `creating ${byteCount} bytes of shared memory`;
    attempt(what, () => fchmodSync(fd, OWNER_READS_AND_WRITES));
    attempt(what, () => ftruncateSync(fd, byteCount));
    sealSize(fd);
    return new MappedMemory({ handle: { fd }, fd, byteCount, keepsFile: true });
  });
}

/** The memfd that another process of this user has as its descriptor `peerFd`. */
export function openMemfd(peerFd: number, byteCount: number, peer: Credentials): SharedMemory {
  // Processes of another PID namespace have no number here; the kernel says 0.
  const isHere = peer.pid > 0;
  const what = `descriptor ${peerFd} of ${isHere ? `process ${peer.pid}` : "the client"} as shared memory`;
  if (!Number.isInteger(peerFd) || peerFd < 0) throw refusal(what, "the number of a descriptor", `${peerFd}`);
  if (!isHere) throw refusal(what, "a client in this PID namespace", OTHER_NAMESPACE);
  const path = `/proc/${peer.pid}/fd/${peerFd}`;
  verifyStats(reach(what, () => statSync(path)), byteCount, what);
  const fd = reach(what, () => openSync(path, currentPlatform().memory.openFlags));
  // It is looked at again: the descriptor may be another file by now.
  return mapVerified(fd, peerFd, byteCount, what);
}

/** The memfd that a peer has sent, checked like one that is opened. `fd` stays the caller's. */
export function receiveMemfd(fd: number, byteCount: number): SharedMemory {
  const what = "the descriptor that the client sent as shared memory";
  const { fcntl, errno } = memoryFunctions();
  const own = fcntl(fd, DUPLICATE_CLOSING, 0);
  if (own === -1) throw lastError(`keeping ${what}`, errno());
  return mapVerified(own, own, byteCount, what);
}

/** Whether the kernel lets this process open the descriptors of a peer. It guards a process's `exe` by the same rule. */
export function canOpenMemfdOf({ pid }: Credentials): boolean {
  return orElse(() => pid > 0 && readlinkSync(`/proc/${pid}/exe`) !== "", false);
}

function mapVerified(fd: number, handleFd: number, byteCount: number, what: string): SharedMemory {
  return orClose(fd, () => {
    verifyOpen(fd, byteCount, what);
    if (!isSizeSealed(fd)) throw refusal(what, "a memfd whose size is sealed", "one that can be cut off");
    return new MappedMemory({ handle: { fd: handleFd }, fd, byteCount, keepsFile: true });
  });
}

/** An empty file in memory, without a name; `/proc` shows `label` for it. Child processes do not get it. */
export function newMemfd(label: string): number {
  const { memfd_create, errno } = memoryFunctions();
  const name = new TextEncoder().encode(`${label}\0`);
  let fd = memfd_create(name, MEMFD_FLAGS | MEMFD_NOT_EXECUTABLE);
  // A kernel that does not know the second flag.
  if (fd === -1 && errnoName(errno()) === "EINVAL") fd = memfd_create(name, MEMFD_FLAGS);
  if (fd === -1) throw lastError("creating shared memory", errno());
  return fd;
}

/** Calls what looks at the peer's files: that one of them is not there, or not for us, is the peer's mistake. */
function reach<T>(what: string, systemCall: () => T): T {
  try {
    return systemCall();
  } catch (error) {
    const name = errorCode(error) ?? String(error);
    const isForbidden = name === "EACCES" || name === "EPERM";
    throw refusal(what, "a file that can be opened", name, isForbidden ? "PERMISSION_DENIED" : "FAILED_PRECONDITION");
  }
}

function orClose<T>(fd: number, use: () => T): T {
  try {
    return use();
  } catch (error) {
    closeSync(fd);
    throw error;
  }
}

/**
 * Fixes the size of a memfd for ever (fcntl(2), F_SEAL_SHRINK and F_SEAL_GROW). Whoever could cut the file off would end
 * every process that has it mapped with SIGBUS.
 */
function sealSize(fd: number): void {
  const { fcntl, errno } = memoryFunctions();
  if (fcntl(fd, ADD_SEALS, SEAL_SIZE | SEAL_SEALS) === -1) {
    throw lastError("sealing the size of shared memory", errno());
  }
}

/** Whether the size of an open file is fixed for ever. Files other than a memfd cannot be sealed. */
function isSizeSealed(fd: number): boolean {
  const seals = memoryFunctions().fcntl(fd, GET_SEALS, 0);
  return seals !== -1 && (seals & SEAL_SIZE) === SEAL_SIZE;
}
