import { closeSync } from "node:fs";
import { cInt } from "./datagram_socket_lookup.ts";
import { libc } from "../ffi/libc.ts";
import { currentPlatform } from "../ffi/platform_table.ts";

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

/** Sets the pause between the keep-alive probes of a TCP socket, in whole seconds. Without effect on macOS. */
export function spaceKeepAlives(fd: number, pauseMs: number): void {
  const asked = currentPlatform().tcp?.keepAliveSeconds;
  if (asked !== undefined) libc().setsockopt(fd, asked.level, asked.option, cInt(Math.ceil(pauseMs / 1000)), 4);
}

/** Where `struct tcp_info` has these fields, and its size since Linux 5.4. */
const INFO = {
  segmentBytes: 16,
  rttMicros: 68,
  acked: 120,
  segmentsIn: 140,
  notSent: 144,
  sent: 200,
  resent: 208,
  peerWindow: 228,
  size: 232,
};
/** `TCP_CLOSE_WAIT`, in the first byte of `struct tcp_info`. */
const CLOSE_WAIT = 8;

/** The bytes in a TCP socket's send buffer that the peer has not acknowledged. */
export interface TcpBacklog {
  readonly bytes: number;
  /** Whether the bytes wait because the peer's receive window is full. */
  readonly isPeerFull: boolean;
  /** The packets ever received, bare acknowledgements included. */
  readonly segmentsIn: number;
  readonly rttMs: number;
}

/** The backlog of a TCP socket. Undefined for other descriptors, and where the kernel does not tell. */
export function tcpBacklog(fd: number): TcpBacklog | undefined {
  const { tcp } = currentPlatform();
  const info = tcp && readOption(fd, tcp.info, INFO.size);
  if (info === undefined) return undefined;
  const count = (at: number) => Number(info.readBigUInt64LE(at));
  // The difference can be -1, because on the connecting side the kernel counts the SYN as an acknowledged byte.
  const onTheWay = Math.max(0, count(INFO.sent) - count(INFO.resent) - count(INFO.acked));
  const notSent = info.readUInt32LE(INFO.notSent);
  const isPeerFull = notSent > 0 && info.readUInt32LE(INFO.peerWindow) < info.readUInt32LE(INFO.segmentBytes);
  const rttMs = info.readUInt32LE(INFO.rttMicros) / 1000;
  return { bytes: onTheWay + notSent, isPeerFull, segmentsIn: info.readUInt32LE(INFO.segmentsIn), rttMs };
}

/** The smoothed round trip of a TCP socket. Undefined for other descriptors, and where the kernel does not tell. */
export function tcpRttMs(fd: number): number | undefined {
  const { tcp } = currentPlatform();
  const info = tcp && readOption(fd, tcp.info, INFO.rttMicros + 4);
  return info && info.readUInt32LE(INFO.rttMicros) / 1000;
}

/** Whether the peer of a TCP socket has closed its direction, even behind unread bytes. False where the kernel does not tell. */
export function hasPeerClosed(fd: number): boolean {
  const { tcp } = currentPlatform();
  return tcp !== undefined && readOption(fd, tcp.info, 1)?.[0] === CLOSE_WAIT;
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

/** The first bytes of a socket option; undefined if `fd` does not have so many. */
function readOption(fd: number, name: { level: number; option: number }, byteCount: number): Buffer | undefined {
  const value = Buffer.alloc(byteCount);
  const length = Buffer.from(cInt(byteCount));
  const isRead = libc().getsockopt(fd, name.level, name.option, value, length) === 0;
  return isRead && length.readInt32LE() === byteCount ? value : undefined;
}
