import { closeSync, readSync, writeSync } from "node:fs";
import { KIB, MIB, MS, tolerating } from "../../../base/mod.ts";
import { systemCall } from "../ffi/system_call.ts";
import { enlargePipe, makePipe } from "./make_pipe.ts";
import { isHungUp, isReadableWithin, isWritable } from "./poll_descriptor.ts";

/** Linux constants. */
const F_SETFL = 4;
const O_NONBLOCK = 0o4000;
const READ_BYTES_MAX = 64 * KIB;
/**
 * The maximum size of one write to the pipe. Outside Linux the descriptor is blocking, and a writable pipe guarantees
 * room for only PIPE_BUF bytes.
 */
const WRITE_BYTES_MAX = process.platform === "linux" ? Infinity : 512;
const PAUSE_MS_MAX = 20 * MS;

/** Waits before the next poll of a pipe. The pause grows with the number of idle polls. */
export function pauseAfter(idlePolls: number): Promise<void> {
  return Bun.sleep(Math.min(1 + idlePolls, PAUSE_MS_MAX));
}

/** A pipe to or from a child. This process buffers nothing and never blocks, so a slow reader holds up only the writer. */
export class PolledPipe implements Disposable {
  /** The child's end of the pipe. The caller closes it after starting the child. */
  readonly childFd: number;
  #fd: number | undefined;

  constructor(direction: "to child" | "from child") {
    const pipe = makePipe();
    enlargePipe(pipe, MIB / 4);
    [this.#fd, this.childFd] = direction === "to child" ? [pipe.writeFd, pipe.readFd] : [pipe.readFd, pipe.writeFd];
    if (process.platform === "linux") systemCall("unblocking a pipe", "fcntl", this.#fd, F_SETFL, O_NONBLOCK);
  }

  /** The next bytes; undefined if there are none now. */
  read(): Uint8Array | undefined {
    const fd = this.#fd;
    if (fd === undefined || !isReadableWithin(fd, 0)) return undefined;
    const buffer = Buffer.allocUnsafe(READ_BYTES_MAX);
    const count = tolerating(["EAGAIN"], () => readSync(fd, buffer));
    if (count === 0) this[Symbol.dispose]();
    return count ? buffer.subarray(0, count) : undefined;
  }

  /** Writes all bytes and resolves to true, or to false if either end of the pipe is closed. */
  async write(bytes: Uint8Array): Promise<boolean> {
    for (let written = 0, idlePolls = 0; written < bytes.length;) {
      const fd = this.#fd;
      const rest = bytes.subarray(written, written + WRITE_BYTES_MAX);
      if (fd === undefined || isHungUp(fd)) return false;
      const count = isWritable(fd) && tolerating(["EAGAIN", "EPIPE"], () => writeSync(fd, rest));
      if (count) {
        written = written + count;
        idlePolls = 0;
      } else await pauseAfter(idlePolls++);
    }
    return true;
  }

  [Symbol.dispose](): void {
    if (this.#fd !== undefined) closeSync(this.#fd);
    this.#fd = undefined;
  }
}
