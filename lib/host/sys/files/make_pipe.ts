import { succeeds } from "../../../base/mod.ts";
import { lastError } from "../ffi/errno.ts";
import { libc } from "../ffi/libc.ts";
import { systemCall } from "../ffi/system_call.ts";

/** Linux constants. Close-on-exec is needed because native code may start a child without closing other descriptors. */
const O_CLOEXEC = 0o2000000;
const F_SETPIPE_SZ = 1031;

/** The ends of a pipe. */
export interface Pipe {
  readonly readFd: number;
  readonly writeFd: number;
}

/** Makes a pipe. The runtime's own "pipes" are sockets, which a child cannot open as /dev/stdout. */
export function makePipe(): Pipe {
  const ends = new Int32Array(2);
  if (process.platform === "linux") systemCall("making a pipe", "pipe2", ends, O_CLOEXEC);
  else if (libc().pipe(ends) !== 0) throw lastError("making a pipe");
  return { readFd: ends[0]!, writeFd: ends[1]! };
}

/**
 * Raises a pipe's capacity to `bytes`, if the system allows it. The capacity counts against the user's quota for all
 * pipes.
 */
export function enlargePipe({ readFd }: Pipe, bytes: number): void {
  if (process.platform === "linux") {
    succeeds(() => systemCall("enlarging a pipe", "fcntl", readFd, F_SETPIPE_SZ, bytes));
  }
}
