import { cInt, datagramSocketsAt } from "./datagram_socket_lookup.ts";
import { libc } from "../ffi/libc.ts";
import { currentPlatform } from "../ffi/platform_table.ts";

/**
 * Has the kernel keep to itself what other machines say of datagrams that did not arrive. It would report that by the next
 * send through the same socket, to whomever that is, and whoever sends to many takes it for his own. `port` is that of a
 * UDP socket of this process; returns whether there is one. Where the kernel reports nothing by itself, nothing is done.
 */
export function ignoreDatagramErrors(port: number): boolean {
  const { datagrams } = currentPlatform();
  if (datagrams === undefined) return true;
  const fds = datagramSocketsAt(port, datagrams);
  for (const fd of fds) {
    // An IPv4 socket does not know the second one, and needs only the first.
    for (const { level, option } of datagrams.errorReports) libc().setsockopt(fd, level, option, cInt(0), 4);
  }
  return fds.length > 0;
}
