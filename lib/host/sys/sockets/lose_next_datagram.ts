import { cInt, datagramSocketsAt } from "./datagram_socket_lookup.ts";
import { libc } from "../ffi/libc.ts";
import { currentPlatform } from "../ffi/platform_table.ts";

/** The size of `struct sockaddr_in6`, the largest IP socket address. */
const ADDRESS_BYTES_MAX = 28;
/** The offset of the IP address in `struct sockaddr_in6`. */
const HOST_OFFSET = 8;
/** ::ffff:127.0.0.1 */
const LOOPBACK = Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff, 127, 0, 0, 1);

/**
 * Runs `send`, and discards the first datagram that it sends from `port`. The send appears to succeed, even to an
 * address without a route. Later datagrams are sent normally. Returns whether this platform supports it.
 *
 * The kernel appends a datagram to one that was begun with MSG_MORE (udp(7), UDP_CORK), and uses only the first one's
 * address. So this function begins a datagram from the socket to itself.
 */
export function loseNextDatagram(port: number, send: () => void): boolean {
  const { datagrams } = currentPlatform();
  if (datagrams === undefined) {
    send();
    return false;
  }
  const { now, more } = datagrams.sendFlags;
  const sockets = datagramSocketsAt(port, datagrams).map((fd) => ({ fd, address: addressOf(fd) }));
  const sendToItself = (bytes: Uint8Array, count: number, flags: number) => {
    for (const { fd, address } of sockets) libc().sendto(fd, bytes, count, flags, address, address.length);
  };
  // A first byte of 0 makes the whole datagram invalid as QUIC (RFC 9000, section 17).
  const first = new Uint8Array(1);
  sendToItself(first, 1, now | more);
  try {
    send();
  } finally {
    // Flush the corked datagram, in case `send` sent nothing.
    sendToItself(first, 0, now);
  }
  return true;
}

/** The address at which a socket reaches itself. */
function addressOf(fd: number): Uint8Array {
  const address = new Uint8Array(ADDRESS_BYTES_MAX);
  const length = cInt(address.length);
  libc().getsockname(fd, address, length);
  const host = address.subarray(HOST_OFFSET, HOST_OFFSET + LOOPBACK.length);
  // A socket at "::" also sends to IPv4, and the kernel appends an IPv4 datagram only to another IPv4 datagram.
  if (length[0] === ADDRESS_BYTES_MAX && host.every((byte) => byte === 0)) host.set(LOOPBACK);
  return address.subarray(0, length[0]);
}
