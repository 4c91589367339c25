import { closeSync } from "node:fs";
import { assert } from "../../../base/mod.ts";
import { errnoName, lastError } from "../ffi/errno.ts";
import { libc } from "../ffi/libc.ts";
import { type Errno, openLibrary } from "../ffi/open_library.ts";
import { currentPlatform } from "../ffi/platform_table.ts";
import { ownedFile } from "../files/owned_file.ts";

/** The maximum bytes and descriptors in a message. The kernel closes any further descriptors. */
const MESSAGE_BYTES_MAX = 64;
const MESSAGE_DESCRIPTORS_MAX = 2;

const AF_UNIX = 1;
const SOCK_STREAM = 1;
const SOCK_DGRAM = 2;
/** `SOCK_NONBLOCK | SOCK_CLOEXEC` */
const SOCKET_FLAGS = 0o4000 | 0o2000000;
/** `MSG_DONTWAIT | MSG_NOSIGNAL` */
const SEND_FLAGS = 0x40 | 0x4000;
/** `MSG_DONTWAIT | MSG_CMSG_CLOEXEC` */
const RECEIVE_FLAGS = 0x40 | 0x40000000;
/** `SOL_SOCKET` and `SCM_RIGHTS`. */
const RIGHTS = { level: 1, type: 1 };

/**
 * One buffer has everything that sendmsg(2) and recvmsg(2) point to: `struct msghdr` at 0 with the fields below, then the
 * parts. glibc and musl agree on these offsets on x64 and arm64.
 */
const HEADER = { name: 0, nameBytes: 8, vector: 16, vectorCount: 24, control: 32, controlBytes: 40 };
const PART = { vector: 56, control: 72, bytes: 96, name: 160 };
/** `struct cmsghdr`: its length, then level and type, then the descriptors. */
const CONTROL = { level: 8, type: 12, descriptors: 16, bytes: 16 + 4 * MESSAGE_DESCRIPTORS_MAX };
/** The buffer is this large because the garbage collector moves small typed arrays. */
const MESSAGE_BYTES = 2048;

/** A datagram that carries file descriptors. The receiver must close them. */
export interface DescriptorMessage {
  readonly bytes: Uint8Array;
  readonly descriptors: readonly number[];
}

interface Functions extends Errno {
  socketpair(family: number, type: number, protocol: number, ends: Int32Array): number;
  send(fd: number, bytes: Uint8Array, count: number, flags: number): number;
  sendmsg(fd: number, message: Uint8Array, flags: number): number;
  recvmsg(fd: number, message: Uint8Array, flags: number): number;
}

let opened: Functions | undefined;
let message: Buffer | undefined;

/** Whether this platform supports the descriptor passing of this file. */
export function canPassDescriptors(): boolean {
  return process.platform === "linux";
}

/**
 * Binds a Unix datagram socket through libc, so that Bun does not manage it, and returns its descriptor. `path` must
 * fit into a socket address.
 */
export function bindMessageSocket(path: string): number {
  const fd = newSocket(SOCK_DGRAM);
  const address = addressOf(path);
  if (libc().bind(fd, address, address.length) === 0) return fd;
  const error = lastError(`binding ${path}`);
  closeSync(fd);
  throw error;
}

/** Sends a message (SCM_RIGHTS of unix(7)) to a path or through a connected socket, without waiting. False while the receiver's queue is full. */
export function sendDescriptors(to: string | number, { bytes, descriptors }: DescriptorMessage): boolean {
  assert(bytes.length <= MESSAGE_BYTES_MAX && descriptors.length <= MESSAGE_DESCRIPTORS_MAX, "a letter is small");
  const address = typeof to === "string" ? addressOf(to) : new Uint8Array();
  const message = prepare(bytes.length, address.length);
  message.set(bytes, PART.bytes);
  message.set(address, PART.name);
  message.writeUInt32LE(CONTROL.descriptors + 4 * descriptors.length, PART.control);
  message.writeInt32LE(RIGHTS.level, PART.control + CONTROL.level);
  message.writeInt32LE(RIGHTS.type, PART.control + CONTROL.type);
  descriptors.forEach((fd, index) => message.writeInt32LE(fd, PART.control + CONTROL.descriptors + 4 * index));
  const sender = typeof to === "string" ? newSocket(SOCK_DGRAM) : to;
  const errno = functions().sendmsg(sender, message, SEND_FLAGS) === -1 ? functions().errno() : 0;
  if (sender !== to) closeSync(sender);
  if (errno !== 0 && errnoName(errno) !== "EAGAIN") throw lastError(`sending descriptors to ${to}`, errno);
  return errno === 0;
}

/** Sends a datagram without descriptors, and without waiting. A leading `@` names an abstract socket. Throws on failure. */
export function sendUnixDatagram(path: string, bytes: Uint8Array): void {
  // An abstract name begins with a zero, and does not end with one.
  const address = path.startsWith("@") ? addressOf(`\0${path.slice(1)}`).subarray(0, -1) : addressOf(path);
  using socket = ownedFile(newSocket(SOCK_DGRAM));
  const isSent = libc().connect(socket.fd, address, address.length) === 0 && sendNow(socket.fd, bytes);
  if (!isSent) throw lastError(`sending to ${path}`);
}

/** The oldest message at a socket of `bindMessageSocket`; undefined when there is none. */
export function receiveDescriptors(fd: number): DescriptorMessage | undefined {
  const message = prepare(MESSAGE_BYTES_MAX, 0);
  const byteCount = functions().recvmsg(fd, message, RECEIVE_FLAGS);
  if (byteCount === -1) {
    const errno = functions().errno();
    if (errnoName(errno) === "EAGAIN") return undefined;
    throw lastError("receiving descriptors", errno);
  }
  const descriptors: number[] = [];
  const hasRights = message.readInt32LE(PART.control + CONTROL.level) === RIGHTS.level &&
    message.readInt32LE(PART.control + CONTROL.type) === RIGHTS.type;
  for (let at = CONTROL.descriptors; hasRights && at < message.readUInt32LE(PART.control); at += 4) {
    descriptors.push(message.readInt32LE(PART.control + at));
  }
  return { bytes: Uint8Array.from(message.subarray(PART.bytes, PART.bytes + byteCount)), descriptors };
}

/** Creates a connected pair of Unix sockets, for the reply to a message. */
export function socketPair(): [number, number] {
  const ends = new Int32Array(2);
  if (functions().socketpair(AF_UNIX, SOCK_STREAM | SOCKET_FLAGS, 0, ends) !== 0) {
    throw lastError("making a pair of sockets", functions().errno());
  }
  return [ends[0]!, ends[1]!];
}

/** Sends on a socket that another process has passed: without waiting, and without a signal. False if that fails. */
export function sendNow(fd: number, bytes: Uint8Array): boolean {
  return functions().send(fd, bytes, bytes.length, SEND_FLAGS) === bytes.length;
}

/** Connects to a listening Unix socket and hangs up, which wakes its owner. False when nobody accepts there now. */
export function wakeListener(path: string): boolean {
  const fd = newSocket(SOCK_STREAM);
  const address = addressOf(path);
  const isConnected = libc().connect(fd, address, address.length) === 0;
  closeSync(fd);
  return isConnected;
}

function prepare(byteCount: number, nameBytes: number): Buffer {
  message ??= Buffer.from(new ArrayBuffer(MESSAGE_BYTES));
  message.fill(0);
  const start = libc().addressOf(message);
  if (nameBytes > 0) message.writeBigUInt64LE(start + BigInt(PART.name), HEADER.name);
  message.writeUInt32LE(nameBytes, HEADER.nameBytes);
  message.writeBigUInt64LE(start + BigInt(PART.vector), HEADER.vector);
  message.writeUInt32LE(1, HEADER.vectorCount);
  message.writeBigUInt64LE(start + BigInt(PART.control), HEADER.control);
  message.writeUInt32LE(CONTROL.bytes, HEADER.controlBytes);
  message.writeBigUInt64LE(start + BigInt(PART.bytes), PART.vector);
  message.writeUInt32LE(byteCount, PART.vector + 8);
  return message;
}

/** `struct sockaddr_un`: the family in 16 bits, then the path. */
function addressOf(path: string): Uint8Array {
  return Buffer.concat([Uint8Array.of(AF_UNIX, 0), Buffer.from(`${path}\0`)]);
}

function newSocket(type: number): number {
  const fd = libc().socket(AF_UNIX, type | SOCKET_FLAGS, 0);
  if (fd === -1) throw lastError("making a Unix socket");
  return fd;
}

function functions(): Functions {
  // Some of these functions return an `ssize_t`, but all lengths that Cell sends fit into an int.
  return opened ??= openLibrary<Functions>(currentPlatform().libraries, {
    socketpair: { args: ["int", "int", "int", "ptr"], returns: "int" },
    send: { args: ["int", "ptr", "u64", "int"], returns: "int" },
    sendmsg: { args: ["int", "ptr", "int"], returns: "int" },
    recvmsg: { args: ["int", "ptr", "int"], returns: "int" },
  });
}
