import { fchmodSync, ftruncateSync, openSync, readlinkSync, statSync } from "node:fs";
import { errorCode, orElse, orThrow } from "../../../base/mod.ts";
import { attempt, errnoName, lastError } from "../ffi/errno.ts";
import { closingOnFailure } from "../files/owned_file.ts";
import { MappedMemory, type SharedMemory } from "./mapped_memory.ts";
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

/** The name that `/proc` shows for a shared memory descriptor. */
const SHARED_LABEL = "cell";
const OWNER_READS_AND_WRITES = 0o600;
/**
 * The end of the error message for a client whose shared memory cannot be opened because it is in another pid
 * namespace. It is short because it is sent to the client. Only older clients are affected, since newer ones send their
 * descriptor.
 */
const OTHER_NAMESPACE = "one in another (a sandbox or container): update the client, or use the Unix socket";

/**
 * Creates unnamed shared memory (memfd_create(2)), which the kernel frees when no process uses it any more. Its pages
 * are not allocated yet.
 */
export function createMemfd(byteCount: number, label = SHARED_LABEL): SharedMemory {
  const fd = newMemfd(label);
  return closingOnFailure(fd, () => {
    const what = `creating ${byteCount} bytes of shared memory`;
    attempt(what, () => fchmodSync(fd, OWNER_READS_AND_WRITES));
    attempt(what, () => ftruncateSync(fd, byteCount));
    sealSize(fd);
    return new MappedMemory({ handle: { fd }, fd, byteCount, keepsFile: true });
  });
}

/** Opens and maps the memfd that another process of this user has as its descriptor `peerFd`. */
export function openMemfd(peerFd: number, byteCount: number, peer: Credentials): SharedMemory {
  // The kernel reports pid 0 for a process in another PID namespace.
  const isHere = peer.pid > 0;
  const what = `descriptor ${peerFd} of ${isHere ? `process ${peer.pid}` : "the client"} as shared memory`;
  if (!Number.isInteger(peerFd) || peerFd < 0) throw refusal(what, "the number of a descriptor", `${peerFd}`);
  if (!isHere) throw refusal(what, "a client in this PID namespace", OTHER_NAMESPACE);
  const path = `/proc/${peer.pid}/fd/${peerFd}`;
  verifyStats(reach(what, () => statSync(path)), byteCount, what);
  const fd = reach(what, () => openSync(path, currentPlatform().memory.openFlags));
  // Verify again after opening: the peer may have replaced the descriptor since the `stat`.
  return mapVerified(fd, peerFd, byteCount, what);
}

/** Verifies and maps a memfd that a peer has sent. The caller keeps ownership of `fd`. */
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
  return closingOnFailure(fd, () => {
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
  // Retry without `MEMFD_NOT_EXECUTABLE`, which older kernels reject.
  if (fd === -1 && errnoName(errno()) === "EINVAL") fd = memfd_create(name, MEMFD_FLAGS);
  if (fd === -1) throw lastError("creating shared memory", errno());
  return fd;
}

/** Runs a system call on the peer's files, and reports a failure as the peer's fault. */
function reach<T>(what: string, systemCall: () => T): T {
  return orThrow(systemCall, (error) => {
    const name = errorCode(error) ?? String(error);
    const isForbidden = name === "EACCES" || name === "EPERM";
    return refusal(what, "a file that can be opened", name, isForbidden ? "PERMISSION_DENIED" : "FAILED_PRECONDITION");
  });
}

/**
 * Permanently fixes the size of a memfd (fcntl(2), F_SEAL_SHRINK and F_SEAL_GROW). Otherwise truncating it would kill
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
