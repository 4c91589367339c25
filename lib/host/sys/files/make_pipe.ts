import { lastError } from "../ffi/errno.ts";
import { libc } from "../ffi/libc.ts";

/** The ends of a pipe. */
export interface Pipe {
  readonly readFd: number;
  readonly writeFd: number;
}

/** Makes a pipe. The runtime's own "pipes" are sockets, which a child cannot open as /dev/stdout. */
export function makePipe(): Pipe {
  const ends = new Int32Array(2);
  if (libc().pipe(ends) !== 0) throw lastError("making a pipe");
  return { readFd: ends[0]!, writeFd: ends[1]! };
}
