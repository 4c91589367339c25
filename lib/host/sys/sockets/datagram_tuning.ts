import { MIB } from "../../../base/mod.ts";
import { cInt, datagramSocketsAt } from "./datagram_socket_lookup.ts";
import { libc } from "../ffi/libc.ts";
import { currentPlatform } from "../ffi/platform_table.ts";

/**
 * At 100,000 datagrams a second, the default buffer loses 3 to 7 % in bursts, and this size loses none. Memory is used
 * only as the buffer fills.
 */
const RECEIVE_BUFFER_BYTES = 4 * MIB;

/** The descriptors of this process's UDP sockets at a port; none on a platform where they cannot be tuned. */
export function datagramDescriptors(port: number): number[] {
  const { datagrams } = currentPlatform();
  return datagrams === undefined ? [] : datagramSocketsAt(port, datagrams);
}

/** Asks for a receive buffer that holds a burst. The kernel grants at most `net.core.rmem_max`. */
export function enlargeReceiveBuffer(fd: number): void {
  const { level, option } = currentPlatform().datagrams!.receiveBuffer;
  libc().setsockopt(fd, level, option, cInt(RECEIVE_BUFFER_BYTES), 4);
}

/** Has the kernel split each later send into datagrams of this size; 0 ends that. False before Linux 4.18. */
export function setSegmentBytes(fd: number, byteCount: number): boolean {
  const { level, option } = currentPlatform().datagrams!.segment;
  return libc().setsockopt(fd, level, option, cInt(byteCount), 4) === 0;
}
