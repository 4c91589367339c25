import { MIB, succeeds } from "../../../base/mod.ts";
import { lastError } from "../ffi/errno.ts";
import { libc } from "../ffi/libc.ts";
import { systemCall } from "../ffi/system_call.ts";

/** Of Linux. Native code may start a child without closing the descriptors that it was not given. */
const O_CLOEXEC = 0o2000000;
const F_SETPIPE_SZ = 1031;
/** The writer can write this much while the reader's event loop is blocked. It is the most that any user may ask for. */
const PIPE_BYTES = 1 * MIB;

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
  if (process.platform === "linux") {
    succeeds(() => systemCall("enlarging a pipe", "fcntl", ends[0]!, F_SETPIPE_SZ, PIPE_BYTES));
  }
  return { readFd: ends[0]!, writeFd: ends[1]! };
}
