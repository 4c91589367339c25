import { fstatSync, readdirSync } from "node:fs";
import { orElse } from "../../../base/mod.ts";
import { libc } from "../ffi/libc.ts";
import { cInt, PORT_AT } from "../sockets/datagram_socket_lookup.ts";

/** `TCP_INFO` at the level `IPPROTO_TCP`. Its first byte is the state. The milliseconds since the last data follow later. */
export const INFO = { level: 6, option: 11, listening: 10, sentAt: 44, receivedAt: 52 };

/** A socket of this process. The inode tells it from a later file with the same descriptor. */
export interface OwnSocket {
  readonly fd: number;
  readonly inode: number;
}

/** The open descriptors of this process. */
export function ownDescriptors(): number[] {
  return readdirSync("/proc/self/fd").map(Number);
}

/** The TCP connections of this process with this local port, also those whose TLS handshake is under way. */
export function connectionsAt(port: number): OwnSocket[] {
  return socketsAt(port, false);
}

/** The listening TCP sockets of this process at a port. */
export function listenersAt(port: number): OwnSocket[] {
  return socketsAt(port, true);
}

/** Whether this process has not closed a socket yet. */
export function isStillOpen({ fd, inode }: OwnSocket): boolean {
  return orElse(() => fstatSync(fd).ino === inode, false);
}

function socketsAt(port: number, isListening: boolean): OwnSocket[] {
  const { getsockname, getsockopt } = libc();
  const value = Buffer.alloc(PORT_AT + 2);
  return ownDescriptors()
    .filter((fd) => getsockname(fd, value, cInt(value.length)) === 0 && value.readUInt16BE(PORT_AT) === port)
    .filter((fd) =>
      getsockopt(fd, INFO.level, INFO.option, value, cInt(1)) === 0 && (value[0] === INFO.listening) === isListening
    )
    .map((fd) => ({ fd, inode: fstatSync(fd).ino }));
}
