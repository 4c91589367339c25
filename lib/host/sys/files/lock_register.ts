import { succeeds } from "../../../base/mod.ts";
import { systemCall } from "../ffi/system_call.ts";

const [F_OFD_GETLK, F_OFD_SETLK] = [36, 37];
const [F_RDLCK, F_WRLCK, F_UNLCK] = [0n, 1n, 2n];
/** The byte offsets that each register has. No safe integer is larger. */
const SPAN = 1n << 53n;

/**
 * A positive integer that one open file shows to the other open files of the same inode, without a write to the disk. The integer
 * is the length of a byte-range lock, so it goes when the file is closed. `flock` does not conflict with such a lock. Outside of
 * Linux a register is always empty.
 */
export class LockRegister {
  readonly #start: bigint;

  /** `index` tells the registers of a file apart. `setBy` is the access to the file that setting this register takes. */
  constructor(private readonly fd: number, index: number, private readonly setBy: "reader" | "writer") {
    this.#start = BigInt(index) * SPAN;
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
