import type { Server } from "node:net";
import { libc } from "../ffi/libc.ts";

/** The kernel lowers it to `net.core.somaxconn`, which is the same by default. */
const ACCEPT_QUEUE_MAX = 4096;

/**
 * Lets a listening socket queue a burst of connections. The runtime ignores `backlog` and always asks for 512. When that queue
 * overflows, a client may take itself for connected while the server never hears of it. A second listen(2) changes only the length.
 */
export function enlargeAcceptQueue(fd: number): void {
  libc().listen(fd, ACCEPT_QUEUE_MAX);
}

/** The descriptor of a server that listens. */
export function descriptorOf(server: Server): number {
  return (server as Server & { _handle: { fd: number } })._handle.fd;
}
