import { closeSync, fstatSync } from "node:fs";
import { KIB, packIp } from "../../../base/mod.ts";
import { libc } from "../ffi/libc.ts";
import { DUPLICATE_CLOSING } from "../ffi/platform_table.ts";
import { systemCall } from "../ffi/system_call.ts";
import { cInt, PORT_AT } from "../sockets/datagram_socket_lookup.ts";
import { replacePolled } from "./listening_socket.ts";
import { INFO, isStillOpen, ownDescriptors, type OwnSocket } from "./own_sockets.ts";

const AF_UNIX = 1;
const AF_INET = 2;
const ESTABLISHED = 1;
const CLOSING_STREAM = 0o2000001;
const FIONREAD = 0x541b;
const SO_PEERNAME = { level: 1, option: 28 };
/** A `sockaddr_in` or a `sockaddr_in6`. */
const peerName = Buffer.alloc(28);
/** `SO_RCVLOWAT`: the event loop is not woken until this many bytes wait, or the peer hangs up. */
const LOW_WATER = { level: 1, option: 18, heldBytes: 256 * KIB };
/** Where `struct tcp_info` has its counts of bytes. */
const COUNTS = { acknowledgedAt: 120, receivedAt: 128, end: 136 };

/** A connection of one of the runtime's HTTP servers, from which the server reads nothing until it is disposed. */
export class HeldConnection implements Disposable {
  /** The bytes that the server has read from the connection. */
  readonly readBytes: number;
  /** Whether `readBytes` are all of one request: the server has sent nothing, and the peer no end, which counts as a byte. */
  readonly isFirstRequest: boolean;

  private constructor(private readonly socket: OwnSocket) {
    this.#setLowWater(LOW_WATER.heldBytes);
    this.readBytes = this.#countRead();
    const info = this.#info();
    this.isFirstRequest = info[0] === ESTABLISHED && info.readBigUInt64LE(COUNTS.acknowledgedAt) === 0n;
  }

  /** Holds this process's connection with a peer. Returns undefined unless there is exactly one. */
  static with(peer: { readonly address: string; readonly port: number }): HeldConnection | undefined {
    const [fd, other] = ownDescriptors().filter((one) => hasPeer(one, peer.address, peer.port));
    return fd === undefined || other !== undefined ? undefined : new HeldConnection({ fd, inode: fstatSync(fd).ino });
  }

  /**
   * Takes the connection from the server, which sees its client hang up, and returns a descriptor for it. Returns
   * undefined if the server has closed the connection, or has read from it after all.
   */
  take(): number | undefined {
    if (!isStillOpen(this.socket)) return undefined;
    const newBytes = this.#countRead() - this.readBytes;
    // The peer's end counts as a byte.
    if (newBytes > (this.#info()[0] === ESTABLISHED ? 0 : 1)) return undefined;
    const what = "taking a connection from its server";
    this.#setLowWater(1);
    // The server gets a socket whose peer has closed. It would poll one that was never connected without a pause.
    const pair = new Int32Array(2);
    systemCall(what, "socketpair", AF_UNIX, CLOSING_STREAM, 0, pair);
    let own: number | undefined;
    try {
      own = systemCall(what, "fcntl", this.socket.fd, DUPLICATE_CLOSING, 0);
      replacePolled(what, this.socket.fd, pair[0]!);
      return own;
    } catch (error) {
      if (own !== undefined) closeSync(own);
      throw error;
    } finally {
      for (const fd of pair) closeSync(fd);
    }
  }

  [Symbol.dispose](): void {
    if (isStillOpen(this.socket)) this.#setLowWater(1);
  }

  #setLowWater(bytes: number): void {
    libc().setsockopt(this.socket.fd, LOW_WATER.level, LOW_WATER.option, cInt(bytes), 4);
  }

  #countRead(): number {
    const waiting = new Int32Array(1);
    const countReceived = (): number => Number(this.#info().readBigUInt64LE(COUNTS.receivedAt));
    for (;;) {
      const received = countReceived();
      systemCall("counting the unread bytes of a connection", "ioctl", this.socket.fd, FIONREAD, waiting);
      // Bytes that arrive between the two questions would falsify the difference.
      if (received === countReceived()) return received - waiting[0]!;
    }
  }

  #info(): Buffer {
    const info = Buffer.alloc(COUNTS.end);
    libc().getsockopt(this.socket.fd, INFO.level, INFO.option, info, cInt(info.length));
    return info;
  }
}

function hasPeer(fd: number, address: string, port: number): boolean {
  // This option fails unless the length is at most that of the address, whose family is not known yet.
  const read = (bytes: number): boolean =>
    libc().getsockopt(fd, SO_PEERNAME.level, SO_PEERNAME.option, peerName, cInt(bytes)) === 0;
  if (!read(PORT_AT + 6) || peerName.readUInt16BE(PORT_AT) !== port) return false;
  if (peerName.readUInt16LE(0) === AF_INET) return peerName.toString("latin1", 4, 8) === packIp(address);
  return read(peerName.length) && peerName.toString("latin1", 8, 24).endsWith(packIp(address));
}
