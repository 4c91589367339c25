import { lastError } from "../ffi/errno.ts";
import { libc } from "../ffi/libc.ts";
import { fileFunctions } from "./libc_bindings.ts";

const F_SETSIG = 10;
const F_OFD_GETLK = 36;
const F_OFD_SETLK = 37;
const F_SETLEASE = 1024;
const F_RDLCK = 0;
const F_WRLCK = 1;
const F_UNLCK = 2;
const EAGAIN = 11;
const SIGURG = 23;
const SEEK_DATA = 3;

/** The bytes that a lock covers. */
export type ByteRange = readonly [start: number, length: number];

/** Returns the kind of lock that another open file holds within the range, without taking a lock. */
export function lockOn(fd: number, range: ByteRange): "shared" | "exclusive" | undefined {
  const { fcntl, errno } = fileFunctions();
  const lock = flock(F_WRLCK, range);
  if (fcntl(fd, F_OFD_GETLK, lock) < 0) throw lastError("asking for the locks of a file", errno());
  return lock[0] === F_UNLCK ? undefined : lock[0] === F_RDLCK ? "shared" : "exclusive";
}

/** Takes a read lock without waiting. It lasts until `fd` is closed, whatever happens to other descriptors of the file. */
export function tryLockShared(fd: number, range: ByteRange): boolean {
  return fileFunctions().fcntl(fd, F_OFD_SETLK, flock(F_RDLCK, range)) === 0;
}

/** Takes a read lease, unless the file is open for writing. Until `fd` is closed, a process that opens it for writing waits. */
export function tryLeaseShared(fd: number): boolean {
  return tryLease(fd, F_RDLCK);
}

/** Takes a write lease, unless the file is open elsewhere. Until `fd` is closed, every `open` waits, or fails with O_NONBLOCK. */
export function tryLeaseExclusive(fd: number): boolean {
  return tryLease(fd, F_WRLCK);
}

function tryLease(fd: number, type: number): boolean {
  const { fcntl } = fileFunctions();
  // Use SIGURG, which is ignored, to signal a broken lease. The default, SIGIO, would kill this process.
  fcntl(fd, F_SETSIG, SIGURG);
  return fcntl(fd, F_SETLEASE, type) === 0;
}

/**
 * Whether any process has the file open or mapped for writing; undefined if the kernel cannot answer, as for another
 * user's file. The check holds a lease for a microsecond, during which an open for writing with O_NONBLOCK fails. So do
 * not use it on a file that is opened frequently.
 */
export function isOpenForWriting(fd: number): boolean | undefined {
  const { fcntl, errno } = fileFunctions();
  if (!tryLeaseShared(fd)) return errno() === EAGAIN ? true : undefined;
  fcntl(fd, F_SETLEASE, F_UNLCK);
  return false;
}

/**
 * Blocks until a write or truncation in progress has released the file's inode lock. A truncation changes the size at
 * once, but queues its inotify event only just before it unlocks.
 */
export function awaitRunningWrite(fd: number): void {
  libc().lseek(fd, 0, SEEK_DATA);
}

/** Encodes a `struct flock`. */
function flock(type: number, [start, length]: ByteRange): Uint8Array {
  return new Uint8Array(Uint32Array.of(type, 0, start, 0, length, 0, 0, 0).buffer);
}
