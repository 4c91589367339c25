import { cInt, datagramSocketsAt } from "./datagram_socket_lookup.ts";
import { libc } from "../ffi/libc.ts";
import { currentPlatform } from "../ffi/platform_table.ts";

/** Room for `struct sockaddr_in6`, the longest address of the internet. */
const ADDRESS_BYTES_MAX = 28;
/** Where the host begins in it. */
const HOST_OFFSET = 8;
/** ::ffff:127.0.0.1 */
const LOOPBACK = Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff, 127, 0, 0, 1);

/**
 * Runs `send`. The first datagram that it sends from a port of this process is lost, wherever it was meant to go: the sender sees a
 * success, even for an address without a route. Later ones are sent as always. Returns whether this platform can do that.
 *
 * The kernel joins a datagram to one that was begun with MSG_MORE (udp(7), UDP_CORK), and looks only at the first one's address. So one
 * is begun here, from the socket to itself.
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
  // A first byte of 0 is no packet of QUIC, nor is what follows it (RFC 9000, section 17).
  const first = new Uint8Array(1);
  sendToItself(first, 1, now | more);
  try {
    send();
  } finally {
    // If nothing was sent, this sends what was begun.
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
  // A socket at "::" sends to IPv4 too, and the kernel joins such a datagram to one of IPv4 only.
  if (length[0] === ADDRESS_BYTES_MAX && host.every((byte) => byte === 0)) host.set(LOOPBACK);
  return address.subarray(0, length[0]);
}
