import { cInt, datagramSocketsAt } from "./datagram_socket_lookup.ts";
import { libc } from "../ffi/libc.ts";
import { currentPlatform } from "../ffi/platform_table.ts";

/** The datagrams to drop temporarily: all, or only those that begin a QUIC connection. */
export type DroppedDatagrams = "all" | "handshakes";

/**
 * The socket filters (socket(7), SO_ATTACH_FILTER). A filter sees each datagram from its UDP header on, and returns how
 * many bytes to keep. An instruction is `struct sock_filter { u16 code; u8 jt; u8 jf; u32 k; }`, written here from its
 * last byte to its first.
 *
 * A QUIC connection begins with Initial packets: they have a long header (0x80) without the bit 0x20, in versions 1 and
 * 2 (RFC 9000, section 17.2; RFC 9369, section 3.2). The only other packets that match are 0-RTT packets, which Cell
 * does not send.
 */
const PROGRAMS: { readonly [kind in DroppedDatagrams]: BigUint64Array } = {
  all: BigUint64Array.of(0x00000000_00_00_0006n), // keep 0
  handshakes: BigUint64Array.of(
    0x00000008_00_00_0030n, // take the first byte behind the UDP header
    0x000000a0_00_00_0054n, // and 0xa0
    0x00000080_01_00_0015n, // unless it is 0x80, skip one
    0x00000000_00_00_0006n, // keep 0
    0xffffffff_00_00_0006n, // keep all
  ),
};

/**
 * Makes the kernel drop incoming datagrams on a port of this process, at no cost to the process. An undefined `kind`
 * removes the filter. Datagrams already queued are kept. Does nothing if the kernel has no socket filters.
 */
export function dropDatagrams(port: number, kind: DroppedDatagrams | undefined): void {
  const { datagrams } = currentPlatform();
  if (datagrams === undefined) return;
  const { level, attach, detach } = datagrams.filter;
  const program = kind === undefined ? undefined : PROGRAMS[kind];
  for (const fd of datagramSocketsAt(port, datagrams)) {
    if (program === undefined) {
      libc().setsockopt(fd, level, detach, cInt(0), 4);
      continue;
    }
    // `struct sock_fprog { u16 len; struct sock_filter *filter; }`
    const address = libc().addressOf(new Uint8Array(program.buffer));
    const argument = new Uint8Array(BigUint64Array.of(BigInt(program.length), address).buffer);
    libc().setsockopt(fd, level, attach, argument, argument.length);
  }
}
