/** Requests to the kernel's network stack: netlink(7). Headers have the byte order of x64 and arm64. */
import { readSync, writeSync } from "node:fs";
import { KIB } from "../../../base/mod.ts";
import { attempt, errnoName, systemError } from "../ffi/errno.ts";
import { systemCall } from "../ffi/system_call.ts";
import { ownedFile } from "../files/owned_file.ts";

const AF_NETLINK = 16;
/** SOCK_RAW and SOCK_NONBLOCK. The kernel has answered a request when its write returns. */
const SOCKET_TYPE = 3 | 0x800;
const NLM_F_REQUEST = 0x1;
/** NLM_F_REQUEST, NLM_F_ACK, NLM_F_CREATE and NLM_F_APPEND. */
const CREATES = NLM_F_REQUEST | 0x4 | 0x400 | 0x800;
const NLA_F_NESTED = 0x8000;
const HEADER_BYTES = 16;
const ANSWER_BYTES_MAX = 8 * KIB;

/** A message with its header. */
export interface NetlinkMessage {
  readonly bytes: Uint8Array;
  /** Whether the kernel acknowledges it. */
  readonly isAnswered: boolean;
}

/** Returns a request that creates something, or with `isAnswered` false a mark such as the start of a batch. */
export function netlinkMessage(type: number, body: readonly Uint8Array[], isAnswered = true): NetlinkMessage {
  const bytes = Buffer.concat([Buffer.alloc(HEADER_BYTES), ...body]);
  bytes.writeUInt32LE(bytes.length, 0);
  bytes.writeUInt16LE(type, 4);
  bytes.writeUInt16LE(isAnswered ? CREATES : NLM_F_REQUEST, 6);
  return { bytes, isAnswered };
}

/** Returns an attribute. A list of attributes is nested in it. */
export function attribute(type: number, value: string | Uint8Array | Uint8Array[]): Uint8Array {
  const payload = typeof value === "string" ? Buffer.from(`${value}\0`) : Buffer.concat([value].flat());
  const bytes = Buffer.alloc(4 + Math.ceil(payload.length / 4) * 4);
  bytes.writeUInt16LE(4 + payload.length, 0);
  bytes.writeUInt16LE(Array.isArray(value) ? type | NLA_F_NESTED : type, 2);
  bytes.set(payload, 4);
  return bytes;
}

/** Sends messages in one datagram. Throws the first error of the kernel, with a message that begins with `attempted`. */
export function sendNetlink(attempted: string, protocol: number, messages: readonly NetlinkMessage[]): void {
  using socket = ownedFile(systemCall(attempted, "socket", AF_NETLINK, SOCKET_TYPE, protocol));
  attempt(attempted, () => writeSync(socket.fd, Buffer.concat(messages.map(({ bytes }) => bytes))));
  const answer = Buffer.alloc(ANSWER_BYTES_MAX);
  for (const _ of messages.filter(({ isAnswered }) => isAnswered)) {
    attempt(attempted, () => readSync(socket.fd, answer));
    const errno = -answer.readInt32LE(HEADER_BYTES);
    if (errno !== 0) throw systemError(attempted, errnoName(errno));
  }
}
