import { closeSync } from "node:fs";
import { CellError } from "../../../base/mod.ts";
import { errnoName, lastError, systemError } from "../ffi/errno.ts";
import { libc } from "../ffi/libc.ts";
import { map } from "../memory/mmap.ts";
import { type Errno, openLibrary } from "../ffi/open_library.ts";
import { currentPlatform } from "../ffi/platform_table.ts";
import { hostAt, portAt } from "./raw_datagram_socket.ts";

// Numbers and layouts are those of linux/io_uring.h, the same on x64 and arm64.
const SYSTEM_CALL = { setup: 425, enter: 426, register: 427 };
const REGISTER = { eventFd: 4, bufferRing: 22 };
const OPCODE = { receiveMessage: 10, cancel: 14 };
const SETUP_COMPLETION_COUNT = 8;
const ENTER_GET_EVENTS = 1;
const ENTRIES_OFFSET = 0x1000_0000;
const SELECT_BUFFER = 0x20;
const MULTISHOT = 2;
const COMPLETION = { hasBuffer: 1, hasMore: 2 };
/** `MSG_TRUNC` */
const TRUNCATED = 0x20;
const EINVAL = 22;
/** `EFD_NONBLOCK | EFD_CLOEXEC`. The runtime waits only for a descriptor that does not block. */
const EVENT_FD_FLAGS = 0o4000 | 0o2000000;
/**
 * `MAP_PRIVATE | MAP_ANONYMOUS`. The receive buffers are allocated with mmap, because the kernel keeps their addresses
 * and the garbage collector moves small typed arrays.
 */
const MAP_OWN = 0x22;
const PARAMETERS_BYTES = 120;
const ENTRY_BYTES = 64;
const COMPLETION_BYTES = 16;
const BUFFER_ENTRY_BYTES = 16;
/** A filled buffer begins with `struct io_uring_recvmsg_out`, then has the sender's address, then the datagram. */
const HEAD_BYTES = 16;
const NAME_BYTES = 32;

/** The number of receive buffers. When all are in use, datagrams wait in the socket. */
const BUFFERS = 256;
/**
 * The size of the completion queue, which must not overflow because no wake-up would follow. It is large enough, since
 * each completion but the last occupies one of the `BUFFERS` receive buffers.
 */
const COMPLETIONS = 2 * BUFFERS;
const SUBMISSIONS = 2;
/** The `user_data` that identifies the receive request. */
const RECEIVING = 1n;

/** Receives a datagram and its sender's address. The callback may keep the bytes. */
export type RingReceiver = (datagram: Uint8Array, port: number, host: string) => void;

interface RingFunctions extends Errno {
  syscall(number: number, a: number, b: number | bigint, c: number | bigint, d: number, e: number, f: number): number;
  eventfd(count: number, flags: number): number;
}

let opened: RingFunctions | undefined;

function functions(): RingFunctions {
  return opened ??= openLibrary<RingFunctions>(currentPlatform().libraries, {
    syscall: { args: ["i64", "i64", "u64", "u64", "u64", "u64", "u64"], returns: "int" },
    eventfd: { args: ["u32", "int"], returns: "int" },
  });
}

/**
 * Receives the datagrams of one socket through io_uring. One multishot request fills provided buffers, and an eventfd wakes the
 * runtime's loop: nothing spins and no thread is made. It keeps the process alive until it is closed.
 */
export class DatagramRing {
  readonly #ring: number;
  readonly #eventFd: number;
  /** Where the fields of both queues lie, as indexes of `#words`. */
  readonly #at: Record<"submitTail" | "submitArray" | "doneHead" | "doneTail" | "done", number>;
  readonly #words: Uint32Array;
  readonly #entries: DataView;
  /** The ring of provided buffers, a `struct msghdr`, then the buffers. */
  readonly #memory: Uint8Array;
  readonly #view: DataView;
  readonly #address: bigint;
  readonly #bufferBytes: number;
  readonly #wakeUps: { read(): Promise<{ done: boolean }>; cancel(): Promise<void> };
  #provided = 0;
  #isClosed = false;

  /** Longer datagrams than `bytesMax` are dropped. Throws where the kernel lacks multishot receive (before 6.0) or forbids rings. */
  constructor(private readonly socket: number, bytesMax: number, private readonly receive: RingReceiver) {
    if (process.platform !== "linux") throw new CellError("UNIMPLEMENTED", "only Linux has io_uring");
    this.#bufferBytes = HEAD_BYTES + NAME_BYTES + bytesMax;
    this.#memory = new Uint8Array(map(-1, this.#bufferAt(BUFFERS), 0, MAP_OWN).buffer);
    this.#view = new DataView(this.#memory.buffer);
    this.#address = libc().addressOf(this.#memory);
    // The buffers are not in use yet, so the first one carries the arguments of the set-up.
    const scratch = this.#bufferAt(0);
    const parameter = (offset: number): number => this.#view.getUint32(scratch + offset, true);
    this.#view.setUint32(scratch + 4, COMPLETIONS, true);
    this.#view.setUint32(scratch + 8, SETUP_COMPLETION_COUNT, true);
    this.#ring = call("setting up io_uring", SYSTEM_CALL.setup, SUBMISSIONS, this.#address + BigInt(scratch));
    this.#eventFd = functions().eventfd(0, EVENT_FD_FLAGS);
    try {
      const word = (offset: number): number => parameter(offset) / 4;
      this.#at = {
        submitTail: word(44),
        submitArray: word(64),
        doneHead: word(80),
        doneTail: word(84),
        done: word(100),
      };
      const { submitArray, done } = this.#at;
      const byteCount = Math.max(4 * (submitArray + SUBMISSIONS), 4 * done + COMPLETIONS * COMPLETION_BYTES);
      this.#words = new Uint32Array(map(this.#ring, byteCount).buffer);
      this.#entries = new DataView(map(this.#ring, SUBMISSIONS * ENTRY_BYTES, ENTRIES_OFFSET).buffer);
      this.#register(scratch);
      this.#arm();
      const firstResult = this.#words[this.#at.done + 2]! | 0;
      if (firstResult === -EINVAL) throw systemError("receiving through io_uring", errnoName(EINVAL));
    } catch (error) {
      closeSync(this.#ring);
      if (this.#eventFd >= 0) closeSync(this.#eventFd);
      throw error;
    }
    this.#wakeUps = Bun.file(this.#eventFd).stream().getReader();
    void this.#run();
  }

  /** Cancels the receive request immediately, so that closing the socket frees its port. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#submit(1, (entry) => {
      this.#entries.setUint8(entry, OPCODE.cancel);
      this.#entries.setBigUint64(entry + 16, RECEIVING, true);
    });
    closeSync(this.#ring);
    void this.#wakeUps.cancel().finally(() => closeSync(this.#eventFd));
  }

  #register(scratch: number): void {
    const argument = this.#address + BigInt(scratch);
    this.#view.setInt32(scratch, this.#eventFd, true);
    call("giving io_uring an eventfd", SYSTEM_CALL.register, this.#ring, REGISTER.eventFd, argument, 1);
    this.#memory.fill(0, scratch, scratch + PARAMETERS_BYTES);
    this.#view.setBigUint64(scratch, this.#address, true);
    this.#view.setUint32(scratch + 8, BUFFERS, true);
    call("giving io_uring buffers", SYSTEM_CALL.register, this.#ring, REGISTER.bufferRing, argument, 1);
    for (let buffer = 0; buffer < BUFFERS; buffer++) this.#provide(buffer);
    this.#publishProvided();
    // Of the `struct msghdr` only `msg_namelen` counts.
    this.#view.setUint32(BUFFERS * BUFFER_ENTRY_BYTES + 8, NAME_BYTES, true);
  }

  async #run(): Promise<void> {
    while (!(await this.#wakeUps.read()).done && !this.#isClosed) this.#drain();
  }

  /** Delivers only the completions that exist when it starts, so that a flood cannot block the event loop. */
  #drain(): void {
    const words = this.#words;
    const { doneHead, doneTail, done } = this.#at;
    const tail = Atomics.load(words, doneTail);
    let isArmed = true;
    for (let head = words[doneHead]!; head !== tail && !this.#isClosed; head = head + 1 >>> 0) {
      const flags = words[done + (head % COMPLETIONS) * 4 + 3]!;
      if ((flags & COMPLETION.hasMore) === 0) isArmed = false;
      if ((flags & COMPLETION.hasBuffer) !== 0) this.#deliver(flags >>> 16);
    }
    if (this.#isClosed) return;
    Atomics.store(words, doneHead, tail);
    this.#publishProvided();
    if (!isArmed) this.#arm();
  }

  #deliver(buffer: number): void {
    const memory = this.#memory;
    const start = this.#bufferAt(buffer);
    const length = this.#view.getUint32(start + 8, true);
    const name = start + HEAD_BYTES;
    this.#provide(buffer);
    if ((this.#view.getUint32(start + 12, true) & TRUNCATED) !== 0) return;
    try {
      this.receive(
        memory.slice(name + NAME_BYTES, name + NAME_BYTES + length),
        portAt(memory, name),
        hostAt(memory, name),
      );
    } catch (error) {
      // As with the runtime's socket, the error is reported and the next datagram is delivered.
      reportError(error);
    }
  }

  /** Adds a receive buffer to the ring of free buffers. The kernel sees it after `#publishProvided`. */
  #provide(buffer: number): void {
    const entry = (this.#provided++ % BUFFERS) * BUFFER_ENTRY_BYTES;
    this.#view.setBigUint64(entry, this.#address + BigInt(this.#bufferAt(buffer)), true);
    this.#view.setUint32(entry + 8, this.#bufferBytes, true);
    this.#view.setUint16(entry + 12, buffer, true);
  }

  /** Publishes the provided buffers by storing the ring's tail, which is in the spare field of the first entry. */
  #publishProvided(): void {
    this.#provided &= 0xffff;
    Atomics.store(new Uint16Array(this.#memory.buffer, 14, 1), 0, this.#provided);
  }

  #arm(): void {
    this.#submit(0, (entry) => {
      const entries = this.#entries;
      entries.setUint8(entry, OPCODE.receiveMessage);
      entries.setUint8(entry + 1, SELECT_BUFFER);
      entries.setUint16(entry + 2, MULTISHOT, true);
      entries.setInt32(entry + 4, this.socket, true);
      entries.setBigUint64(entry + 16, this.#address + BigInt(BUFFERS * BUFFER_ENTRY_BYTES), true);
      entries.setUint32(entry + 24, 1, true);
      entries.setBigUint64(entry + 32, RECEIVING, true);
    });
  }

  #submit(awaited: number, fill: (entry: number) => void): void {
    const { submitTail, submitArray } = this.#at;
    const tail = this.#words[submitTail]!;
    const index = tail % SUBMISSIONS;
    new Uint8Array(this.#entries.buffer, index * ENTRY_BYTES, ENTRY_BYTES).fill(0);
    fill(index * ENTRY_BYTES);
    this.#words[submitArray + index] = index;
    Atomics.store(this.#words, submitTail, tail + 1);
    call("entering io_uring", SYSTEM_CALL.enter, this.#ring, 1, awaited, ENTER_GET_EVENTS);
  }

  #bufferAt(buffer: number): number {
    return BUFFERS * BUFFER_ENTRY_BYTES + ENTRY_BYTES + buffer * this.#bufferBytes;
  }
}

function call(attempted: string, number: number, a: number, b: number | bigint, c: number | bigint = 0, d = 0): number {
  const result = functions().syscall(number, a, b, c, d, 0, 0);
  if (result < 0) throw lastError(attempted, functions().errno());
  return result;
}
