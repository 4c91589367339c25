import { libc } from "../ffi/libc.ts";
import { currentPlatform } from "../ffi/platform_table.ts";
import { cInt, datagramSocketsAt, PORT_AT } from "./datagram_socket_lookup.ts";

/** The size of `struct sockaddr_in6`, the largest IP socket address. */
const ADDRESS_BYTES_MAX = 28;

/**
 * Moves a UDP socket of this process to `sharedPort`, at which the process listens on all addresses. The socket has to be bound to one
 * address, and to an `ownPort` that the kernel has chosen. From then on it gets the datagrams for its address. Returns false if
 * that fails or the platform cannot do it; the socket is then of no use.
 *
 * The runtime's QUIC cannot set SO_REUSEPORT before it binds. But Linux takes a port that it has chosen back when the socket is
 * disconnected, and then allows a second bind. The option is on for that bind only, so no other process can share the port later.
 */
export function shareDatagramPort(ownPort: number, sharedPort: number): boolean {
  const { datagrams } = currentPlatform();
  if (datagrams === undefined) return false;
  const [fd, ...others] = datagramSocketsAt(ownPort, datagrams);
  if (fd === undefined || others.length > 0) return false;
  const address = new Uint8Array(ADDRESS_BYTES_MAX);
  const length = cInt(address.length);
  libc().getsockname(fd, address, length);
  new DataView(address.buffer).setUint16(PORT_AT, sharedPort);
  // An address of zeros has the family AF_UNSPEC, which disconnects (connect(2)).
  libc().connect(fd, new Uint8Array(ADDRESS_BYTES_MAX), ADDRESS_BYTES_MAX);
  const sharing = [fd, ...datagramSocketsAt(sharedPort, datagrams)];
  const setReuse = (value: number): void => {
    for (const one of sharing) {
      libc().setsockopt(one, datagrams.reusePort.level, datagrams.reusePort.option, cInt(value), 4);
    }
  };
  setReuse(1);
  const isBound = libc().bind(fd, address, length[0]!) === 0;
  setReuse(0);
  return isBound;
}
