import type { Server, Socket } from "node:net";
import { libc } from "../ffi/libc.ts";

/** The requested backlog. The kernel caps it at `net.core.somaxconn`, which has the same default. */
const ACCEPT_QUEUE_MAX = 4096;

/**
 * Raises a listening socket's backlog, so that it can queue a burst of connections. The runtime ignores `backlog` and
 * always requests 512. When the queue overflows, a client may consider itself connected while the server never accepts
 * it. A second listen(2) changes only the backlog.
 */
export function enlargeAcceptQueue(fd: number): void {
  libc().listen(fd, ACCEPT_QUEUE_MAX);
}

/** The descriptor of a server that listens, or of an open socket. */
export function descriptorOf(open: Server | Socket): number {
  return (open as typeof open & { _handle: { fd: number } })._handle.fd;
}
