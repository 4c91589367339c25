import { succeeds } from "../../../base/mod.ts";
import { errnoOf } from "../ffi/errno.ts";
import { systemCall } from "../ffi/system_call.ts";
import { isHungUp, isReadableWithin } from "../files/poll_descriptor.ts";
import { CALL_NAMES, type CallName } from "./call_filter.ts";

/** The requests `SECCOMP_IOCTL_NOTIF_*`. */
const RECEIVE = 0xc0502100;
const SEND = 0xc0182101;
const SET_FLAGS = 0x40082104;
const CONTINUE = 1;
const SYNC_WAKE_UP = 1;
/** The layouts of `struct seccomp_notif` and `struct seccomp_notif_resp`. Both begin with the id. */
const NOTIFICATION = { thread: 8, number: 16, args: [32, 40, 48, 56, 64, 72], bytes: 80 };
const RESPONSE = { error: 16, flags: 20 };

/** A system call that waits for the listener's answer. */
export interface Notification {
  readonly id: bigint;
  readonly thread: number;
  readonly name: CallName;
  readonly args: readonly bigint[];
}

/** Receives and answers intercepted calls. Any thread may answer. Once `fd` is closed, the calls fail with ENOSYS. */
export class CallListener {
  readonly #message = Buffer.from(new ArrayBuffer(NOTIFICATION.bytes));

  constructor(readonly fd: number) {
    // Linux 6.6 and later can switch between the caller and the listener on one processor, which is only faster.
    succeeds(() => systemCall("tuning a listener", "ioctl", fd, SET_FLAGS, SYNC_WAKE_UP));
  }

  /** Waits for a call. Returns "ended" once no process is under the filter. */
  next(timeoutMs: number): Notification | "ended" | undefined {
    if (!isReadableWithin(this.fd, timeoutMs)) return undefined;
    if (isHungUp(this.fd)) return "ended";
    const message = this.#message.fill(0);
    if (!this.#request(RECEIVE)) return undefined;
    return {
      id: message.readBigUInt64LE(0),
      thread: message.readUInt32LE(NOTIFICATION.thread),
      name: CALL_NAMES.get(message.readUInt32LE(NOTIFICATION.number))!,
      args: NOTIFICATION.args.map((at) => message.readBigInt64LE(at)),
    };
  }

  /** Lets a call continue, or makes it fail with `errno`. */
  answer(id: bigint, errno = 0): void {
    this.#respond(id, errno, errno === 0 ? CONTINUE : 0);
  }

  /** Makes a call return 0 without running it. */
  skip(id: bigint): void {
    this.#respond(id, 0, 0);
  }

  #respond(id: bigint, errno: number, flags: number): void {
    const message = this.#message.fill(0);
    message.writeBigUInt64LE(id, 0);
    message.writeInt32LE(-errno, RESPONSE.error);
    message.writeUInt32LE(flags, RESPONSE.flags);
    this.#request(SEND);
  }

  /** Returns false if a signal has ended the call meanwhile. */
  #request(request: number): boolean {
    try {
      systemCall("intercepting a system call", "ioctl", this.fd, request, this.#message);
      return true;
    } catch (error) {
      if (errnoOf(error) === "EINTR") return request === SEND && this.#request(request);
      if (errnoOf(error) === "ENOENT") return false;
      throw error;
    }
  }
}
