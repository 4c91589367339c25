import { succeeds } from "../../../base/mod.ts";
import { systemCall } from "../ffi/system_call.ts";

const F_OFD_GETLK = 36;
const F_OFD_SETLK = 37;
const F_RDLCK = 0n;
const F_WRLCK = 1n;
const F_UNLCK = 2n;
/**
 * The size of the range of file offsets reserved for each `LockRegister`. It holds any safe integer as a lock length.
 */
const SPAN = 1n << 53n;

/**
 * Shares a positive integer between processes that have the same file open, without writing to the disk. The integer is
 * the length of a byte-range lock, so it disappears when its setter closes the file. `flock` does not conflict with
 * such a lock. Outside Linux a register is always empty.
 */
export class LockRegister {
  readonly #start: bigint;

  /**
   * `index` selects one of the file's registers. `setBy` states whether setting this register needs read or write
   * access to the file.
   */
  constructor(private readonly fd: number, index: number, private readonly setBy: "reader" | "writer") {
    // No register begins at offset 0, because NFS implements `flock` as a byte-range lock from there.
    this.#start = BigInt(index + 1) * SPAN;
  }

  /** Raises the value atomically; a smaller value changes nothing. False if the kernel refuses. */
  raise(value: number): boolean {
    // A length of 0 would lock all offsets.
    if (value < 1) return false;
    return this.#fcntl(F_OFD_SETLK, this.setBy === "writer" ? F_WRLCK : F_RDLCK, BigInt(value)) !== undefined;
  }

  /** Takes back the value that this open file has set. */
  clear(): void {
    this.#fcntl(F_OFD_SETLK, F_UNLCK, SPAN);
  }

  /** The value that another open file has set; 0 if there is none. */
  read(): number {
    const [type, start, length] = this.#fcntl(F_OFD_GETLK, this.setBy === "writer" ? F_RDLCK : F_WRLCK, 1n) ?? [];
    return type !== F_UNLCK && start === this.#start ? Number(length) : 0;
  }

  /** Returns the `struct flock` after the call; undefined if the call has failed. */
  #fcntl(command: number, type: bigint, length: bigint): BigUint64Array | undefined {
    if (process.platform !== "linux") return undefined;
    const lock = BigUint64Array.of(type, this.#start, length, 0n);
    return succeeds(() => systemCall("locking a byte range", "fcntl", this.fd, command, lock)) ? lock : undefined;
  }
}
