import { close, closeSync, constants } from "node:fs";
import { KIB } from "../../../base/mod.ts";
import { lastError } from "../ffi/errno.ts";
import { decodeName, nameBytes } from "./file_names.ts";
import { isReadableWithin } from "../files/poll_descriptor.ts";
import { textIfReadable } from "../files/read_if_readable.ts";
import { fileFunctions } from "./libc_bindings.ts";

/** The bits of an event, as in inotify(7). */
export const IN = {
  MODIFY: 0x2,
  ATTRIB: 0x4,
  CLOSE_WRITE: 0x8,
  OPEN: 0x20,
  MOVED_FROM: 0x40,
  MOVED_TO: 0x80,
  CREATE: 0x100,
  DELETE: 0x200,
  OVERFLOW: 0x4000,
  IGNORED: 0x8000,
  ISDIR: 0x4000_0000,
} as const;

const CHANGES = IN.MODIFY | IN.ATTRIB | IN.CLOSE_WRITE | IN.MOVED_FROM | IN.MOVED_TO | IN.CREATE | IN.DELETE;
const IN_ONLYDIR = 0x100_0000;
const IN_DONT_FOLLOW = 0x200_0000;
const IN_ONESHOT = 0x8000_0000;
const IN_CLOEXEC = 0o2000000;
/** The field offsets in `struct inotify_event`. */
const MASK_AT = 4;
const COOKIE_AT = 8;
const LENGTH_AT = 12;
const NAME_AT = 16;
const EVENT_BYTES_MAX = NAME_AT + 256;
/**
 * The maximum number of reads in one `drain`: enough to empty the kernel's queue, but a fast writer cannot keep it
 * going forever.
 */
const READS_MAX = 512;

/**
 * Watches folders with inotify. Unlike with `fs.watch`, an event can be read as soon as the system call that caused it
 * has returned.
 */
export class Inotify implements Disposable {
  readonly #libc = fileFunctions();
  readonly #events = Buffer.allocUnsafeSlow(16 * KIB);
  #fd: number;

  /** Creates an instance, or uses the `fd` of one in another thread. Throws RESOURCE_EXHAUSTED at the system's limit. */
  constructor(fd?: number) {
    this.#fd = fd ?? this.#libc.inotify_init1(constants.O_NONBLOCK | IN_CLOEXEC);
    if (this.#fd < 0) throw lastError("watching files (see fs.inotify.max_user_instances)", this.#libc.errno());
  }

  /** Returns the number of watches that all processes of a user may have; 0 if that is unknown. */
  static watchesMax(): number {
    return Number(textIfReadable("/proc/sys/fs/inotify/max_user_watches") ?? 0);
  }

  get fd(): number {
    return this.#fd;
  }

  /** Watches a folder and returns the watch descriptor. Throws RESOURCE_EXHAUSTED at the system's limit. */
  add(folder: string, events: number = CHANGES): number {
    return this.#watch("folder", folder, events | IN_ONLYDIR);
  }

  /** Watches the writes to an open file, under any of its names. Otherwise like `add`. */
  addWrites(fd: number): number {
    return this.#watch("file", `/proc/self/fd/${fd}`, IN.MODIFY);
  }

  /** Watches a file until its next change under any name, which includes a new hard link. Otherwise like `add`. */
  addInode(path: string): number {
    return this.#watch("file", path, (IN.MODIFY | IN.ATTRIB | IN.CLOSE_WRITE | IN_DONT_FOLLOW) + IN_ONESHOT);
  }

  /** Blocks until an event is waiting, for at most `timeoutMs`. */
  hasEventsWithin(timeoutMs: number): boolean {
    return isReadableWithin(this.#fd, timeoutMs);
  }

  remove(watch: number): void {
    this.#libc.inotify_rm_watch(this.#fd, watch);
  }

  /** Passes on all waiting events. The two events of a rename have the same cookie. */
  drain(onEvent: (watch: number, mask: number, name: string, cookie: number) => void): void {
    const events = this.#events;
    for (let reads = 0; reads < READS_MAX; reads++) {
      const count = this.#libc.read(this.#fd, events, events.length);
      for (let at = 0, length; at < count; at += NAME_AT + length) {
        length = events.readUInt32LE(at + LENGTH_AT);
        const name = length === 0 ? "" : decodeName(events, at + NAME_AT, events.indexOf(0, at + NAME_AT));
        onEvent(events.readInt32LE(at), events.readUInt32LE(at + MASK_AT), name, events.readUInt32LE(at + COOKIE_AT));
      }
      if (count <= events.length - EVENT_BYTES_MAX) return;
    }
    onEvent(-1, IN.OVERFLOW, "", 0);
  }

  /** Closes the instance off the event loop, because that takes long with many watches. */
  closeInBackground(): void {
    if (this.#fd >= 0) close(this.#fd);
    this.#fd = -1;
  }

  [Symbol.dispose](): void {
    if (this.#fd >= 0) closeSync(this.#fd);
    this.#fd = -1;
  }

  #watch(kind: "folder" | "file", path: string, mask: number): number {
    const watch = this.#libc.inotify_add_watch(this.#fd, nameBytes(`${path}\0`), mask);
    if (watch < 0) throw lastError(`watching a ${kind} (see fs.inotify.max_user_watches)`, this.#libc.errno());
    return watch;
  }
}
