import { closeSync } from "node:fs";
import { cInt } from "./datagram_sockets.ts";
import { libc } from "./libc.ts";
import { currentPlatform } from "./platform.ts";

/** `SHUT_RDWR` of shutdown(2). */
const BOTH_WAYS = 2;
/** `struct sockaddr_in` and `sockaddr_in6` begin with the family and the port, in network order. */
const PORT_AT = 2;
const PORT_END = 4;
const STDERR = 2;

/** Lets the kernel resend a lost segment after `waitMs` instead of 200 ms. Without effect before Linux 6.15. */
export function resendSooner(fd: number, waitMs: number): void {
  const asked = currentPlatform().tcp?.resendMicrosMin;
  if (asked !== undefined) libc().setsockopt(fd, asked.level, asked.option, cInt(waitMs * 1000), 4);
}

/** Whether `abandonConnect` works on this platform. */
export function canAbandonConnect(): boolean {
  return currentPlatform().tcp !== undefined;
}

/** The descriptor that the next socket gets, unless another thread is faster: the lowest free one. Negative if unknown. */
export function nextDescriptor(): number {
  const fd = libc().dup(STDERR);
  if (fd >= 0) closeSync(fd);
  return fd;
}

/** Makes a connect fail at once. Does nothing unless `fd` is a TCP socket that still waits for an answer from `port`. */
export function abandonConnect(fd: number, port: number): void {
  const { tcp } = currentPlatform();
  if (tcp === undefined) return;
  const isMeant = readOption(fd, tcp.info, 1)?.[0] === tcp.info.connecting &&
    readOption(fd, tcp.peerName, PORT_END)?.readUInt16BE(PORT_AT) === port;
  if (isMeant) libc().shutdown(fd, BOTH_WAYS);
}

/** The first bytes of a socket option; undefined if `fd` does not have it. */
function readOption(fd: number, name: { level: number; option: number }, byteCount: number): Buffer | undefined {
  const value = Buffer.alloc(byteCount);
  return libc().getsockopt(fd, name.level, name.option, value, cInt(byteCount)) === 0 ? value : undefined;
}
