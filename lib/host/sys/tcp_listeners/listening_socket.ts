import { closeSync, fstatSync } from "node:fs";
import { assert } from "../../../base/mod.ts";
import { libc } from "../ffi/libc.ts";
import { DUPLICATE_CLOSING } from "../ffi/platform_table.ts";
import { systemCall } from "../ffi/system_call.ts";
import { textIfReadable } from "../files/read_if_readable.ts";
import { enlargeAcceptQueue } from "../sockets/accept_queue.ts";
import { cInt } from "../sockets/datagram_socket_lookup.ts";
import { listenersAt, ownDescriptors } from "./own_sockets.ts";

/** A server is started at this address, and attached to a `ListeningSocket` before it accepts anything there. */
export const PLACEHOLDER_ADDRESS = { host: "127.0.0.1", port: 0 } as const;

const EPOLL = { add: 1, delete: 2, readable: 1 };
/** Where `struct epoll_event` has its data. It is packed on x64 only. */
const EVENT_DATA_AT = process.arch === "x64" ? 4 : 8;
const O_CLOEXEC = 0o2000000;
/** `TCP_DEFER_ACCEPT`, as the runtime sets it for its HTTP servers. It saves a wake-up for each connection. */
const DEFER_ACCEPT = { level: 6, option: 9, seconds: 1 };

/** Whether `ListeningSocket` works here: the kernel has to list the entries of the event loop. */
export function canShareListeningSockets(): boolean {
  return process.platform === "linux" && ownDescriptors().some((fd) => descriptorInfo(fd).includes("\ntfd:"));
}

/** A listening TCP socket from which several servers and processes accept, one after the other or together. */
export class ListeningSocket {
  readonly fd: number;

  /** Copies the descriptor of a socket that listens at `port`. The original stays the caller's. */
  constructor(original: number, readonly port: number) {
    this.fd = systemCall("copying a listening socket", "fcntl", original, DUPLICATE_CLOSING, 0);
    enlargeAcceptQueue(this.fd);
  }

  /** Accepts a connection only when its first bytes have arrived. That would delay a server that speaks first. */
  deferAccept(): void {
    libc().setsockopt(this.fd, DEFER_ACCEPT.level, DEFER_ACCEPT.option, cInt(DEFER_ACCEPT.seconds), 4);
  }

  /** Opens a port. Throws the runtime's error, such as EADDRINUSE or EACCES. */
  static bind(hostname: string, port: number): ListeningSocket {
    using listener = Bun.listen({ hostname, port, exclusive: true, socket: { data: () => {} } });
    return new ListeningSocket((listener as typeof listener & { fd: number }).fd, listener.port);
  }

  /**
   * Makes the server at `placeholderPort` accept from this socket in place of its own. The returned function detaches it: the
   * server accepts no more, and keeps its connections. Call that once, before the server is stopped.
   *
   * `Bun.serve` takes no descriptor. So this socket is put under the number of the server's descriptor, and entered into the
   * event loop with the data of the server's entry, which proc_pid_fdinfo(5) shows.
   */
  attach(placeholderPort: number): () => void {
    const what = `accepting at port ${this.port}`;
    const [placeholder, ...others] = listenersAt(placeholderPort).filter(({ inode }) =>
      inode !== fstatSync(this.fd).ino
    );
    assert(placeholder !== undefined && others.length === 0, "one server listens at the placeholder's port");
    const { fd } = placeholder;
    const epollFd = replacePolled(what, fd, this.fd);
    // The server closes its descriptor when it stops, so the number must stay in use. Any file but a socket will do.
    return () => replace(what, epollFd, fd, epollFd);
  }

  /** Closes this descriptor. The port stays open while a server is attached or another process has the socket. */
  close(): void {
    closeSync(this.fd);
  }
}

/** Puts the socket `other` under the number `fd`, and under its entry in the event loop. Returns the loop's descriptor. */
export function replacePolled(what: string, fd: number, other: number): number {
  const { epollFd, data } = epollEntryOf(fd);
  const event = Buffer.alloc(EVENT_DATA_AT + 8);
  event.writeUInt32LE(EPOLL.readable);
  event.writeBigUInt64LE(data, EVENT_DATA_AT);
  replace(what, epollFd, fd, other);
  systemCall(what, "epoll_ctl", epollFd, EPOLL.add, fd, event);
  return epollFd;
}

function replace(what: string, epollFd: number, fd: number, other: number): void {
  systemCall(what, "epoll_ctl", epollFd, EPOLL.delete, fd);
  systemCall(what, "dup3", other, fd, O_CLOEXEC);
}

function epollEntryOf(fd: number): { epollFd: number; data: bigint } {
  const entry = new RegExp(`^tfd: +${fd} events: +\\w+ data: +(\\w+)`, "m");
  for (const epollFd of ownDescriptors()) {
    const [, data] = entry.exec(descriptorInfo(epollFd)) ?? [];
    if (data !== undefined) return { epollFd, data: BigInt(`0x${data}`) };
  }
  assert(false, "the event loop polls the socket of a server");
}

function descriptorInfo(fd: number): string {
  return textIfReadable(`/proc/self/fdinfo/${fd}`) ?? "";
}
