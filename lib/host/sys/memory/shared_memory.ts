import { CellError } from "../../../base/mod.ts";
import { createMemfd, openMemfd } from "./memfd.ts";
import { createNamedMemory, openNamedMemory } from "./named_shared_memory.ts";
import type { Credentials } from "../sockets/peer_credentials.ts";
import { currentPlatform, type SharedMemoryKind } from "../ffi/platform_table.ts";
import { effectiveUserId } from "../process/effective_user.ts";
import type { SharedMemory, SharedMemoryHandle } from "./mapped_memory.ts";

/**
 * Creates memory that other processes of this user can open by calling `openSharedMemory` with the same `byteCount`.
 * Throws RESOURCE_EXHAUSTED and other kernel errors.
 */
export function createSharedMemory(byteCount: number, kind?: SharedMemoryKind): SharedMemory {
  const chosen = kind ?? currentPlatform().memory.kinds[0];
  requireKind(chosen);
  return chosen === "memfd" ? createMemfd(byteCount) : createNamedMemory(byteCount);
}

/**
 * Maps memory that a peer has created. The handle is untrusted, so this first verifies that the file is shared memory
 * of exactly `byteCount` bytes, that only this user can open it, and that a memfd's size is sealed. Throws
 * PERMISSION_DENIED if the file or the peer belongs to another user, FAILED_PRECONDITION if the file is invalid, and
 * kernel errors.
 */
export function openSharedMemory(handle: SharedMemoryHandle, byteCount: number, peer: Credentials): SharedMemory {
  const uid = effectiveUserId();
  if (peer.uid !== uid) {
    throw new CellError(
      "PERMISSION_DENIED",
      `sharing memory with process ${peer.pid}: expected one of user ${uid}, found one of user ${peer.uid}`,
    );
  }
  if ("fd" in handle) {
    requireKind("memfd");
    return openMemfd(handle.fd, byteCount, peer);
  }
  requireKind("shm_open");
  return openNamedMemory(handle.name, byteCount);
}

function requireKind(kind: SharedMemoryKind): void {
  const { kinds } = currentPlatform().memory;
  if (!kinds.includes(kind)) {
    throw new CellError(
      "FAILED_PRECONDITION",
      `sharing memory by ${kind}: expected one of what ${process.platform} has: ${kinds.join(", ")}`,
    );
  }
}
