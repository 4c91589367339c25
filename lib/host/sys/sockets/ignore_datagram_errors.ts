import { cInt, datagramSocketsAt } from "./datagram_socket_lookup.ts";
import { libc } from "../ffi/libc.ts";
import { currentPlatform } from "../ffi/platform_table.ts";

/**
 * Disables ICMP error reports on this process's UDP sockets at `port`, and returns whether it found any. Otherwise an
 * error about one peer would fail the next send to any other peer. Does nothing on platforms without such reports.
 */
export function ignoreDatagramErrors(port: number): boolean {
  const { datagrams } = currentPlatform();
  if (datagrams === undefined) return true;
  const fds = datagramSocketsAt(port, datagrams);
  for (const fd of fds) {
    // An IPv4 socket rejects the IPv6 option, which it does not need.
    for (const { level, option } of datagrams.errorReports) libc().setsockopt(fd, level, option, cInt(0), 4);
  }
  return fds.length > 0;
}
