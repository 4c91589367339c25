import { closeSync, ftruncateSync } from "node:fs";
import { attempt, errnoName, lastError } from "../ffi/errno.ts";
import { MappedMemory, type SharedMemory } from "./mapped_memory.ts";
import { namedMemoryFunctions } from "./libc_bindings.ts";
import { currentPlatform } from "../ffi/platform_table.ts";
import { allocateFile, fileBytes, refusal, verifyOpen } from "./backing_file.ts";
import { ownedFile } from "../files/owned_file.ts";
import { cString } from "../ffi/c_string.ts";

/**
 * The number of random bytes in a shared memory name. 128 bits cannot be guessed, and the name stays within macOS's
 * limit of 31 bytes.
 */
const NAME_RANDOM_BYTES = 16;
const NAME_PREFIX = "/cell-";
const NAME = /^\/cell-[A-Za-z0-9_-]{22}$/;
const OWNER_READS_AND_WRITES = 0o600;

/**
 * Creates named shared memory that only this user can open (shm_open(3)). It is fully allocated at once, because other
 * programs can fill the same file system. If the process is killed before `unlink`, the name leaks.
 */
export function createNamedMemory(byteCount: number): SharedMemory {
  const name = NAME_PREFIX + randomName();
  const { shm_open, errno } = namedMemoryFunctions();
  const what = `creating ${byteCount} bytes of shared memory`;
  const fd = shm_open(cString(name), currentPlatform().memory.createFlags, OWNER_READS_AND_WRITES);
  if (fd === -1) throw lastError(what, errno());
  try {
    attempt(what, () => ftruncateSync(fd, fileBytes(byteCount)));
    allocateFile(fd, 0, byteCount);
    return mapNamed(name, fd, byteCount);
  } catch (error) {
    unlink(name);
    throw error;
  } finally {
    closeSync(fd);
  }
}

/** Opens and maps the named shared memory that a peer has created. */
export function openNamedMemory(name: string, byteCount: number): SharedMemory {
  if (!NAME.test(name)) throw refusal("named shared memory", `${NAME_PREFIX} and 22 characters`, "another name");
  const what = `${name} as shared memory`;
  const { shm_open, errno } = namedMemoryFunctions();
  const fd = shm_open(cString(name), currentPlatform().memory.openFlags);
  if (fd === -1) {
    const error = errnoName(errno());
    throw refusal(what, "memory of that name", error, error === "EACCES" ? "PERMISSION_DENIED" : "FAILED_PRECONDITION");
  }
  using _ = ownedFile(fd);
  verifyOpen(fd, byteCount, what);
  // This does nothing if the creator has allocated the pages. If it has not, the first access could kill this
  // process.
  allocateFile(fd, 0, byteCount);
  return mapNamed(name, fd, byteCount);
}

function mapNamed(name: string, fd: number, byteCount: number): SharedMemory {
  return new MappedMemory({ handle: { name }, fd, byteCount, keepsFile: false, unlink: () => unlink(name) });
}

function randomName(): string {
  const bytes = crypto.getRandomValues(new Uint8Array(NAME_RANDOM_BYTES));
  return bytes.toBase64({ alphabet: "base64url", omitPadding: true });
}

/** Removes the name. A missing name is fine, because the peer may have removed it first. */
function unlink(name: string): void {
  namedMemoryFunctions().shm_unlink(cString(name));
}
