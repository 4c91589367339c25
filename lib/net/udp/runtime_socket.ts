import { datagramDescriptors, ignoreDatagramErrors, shareDatagramPort } from "../../host/sys/mod.ts";
import { type BoundSocket, DATAGRAM_BYTES_MAX, type DatagramOptions } from "./datagram_socket.ts";

/** The flag that node:dgram passes for `ipv6Only` (Bun 1.4.5); the runtime does not declare it. */
const IPV6_ONLY = 8;

/**
 * Binds a Bun UDP socket. With `sharedPort`, the socket is then rebound to that port (`shareDatagramPort`), and `port`
 * must be 0.
 */
export async function bindRuntimeSocket(
  { host, port, isIpv6Only, onDatagram }: DatagramOptions,
  sharedPort?: number,
): Promise<BoundSocket> {
  // Note the existing sockets at this port, such as one of the other IP family, to tell the new socket from them.
  const others = port === 0 ? [] : datagramDescriptors(port);
  const socket: Bun.udp.Socket<"buffer"> = await Bun.udpSocket({
    hostname: host,
    port,
    binaryType: "buffer",
    ...(isIpv6Only && { flags: IPV6_ONLY }),
    socket: {
      data(_, datagram, fromPort, fromHost) {
        if (datagram.length <= DATAGRAM_BYTES_MAX) onDatagram(datagram, fromPort, fromHost);
      },
      // Ignore errors about earlier datagrams. The protocols above detect peers that do not answer.
      error() {},
    },
  });
  ignoreDatagramErrors(socket.port);
  const own = datagramDescriptors(socket.port).filter((fd) => !others.includes(fd));
  if (sharedPort !== undefined && !shareDatagramPort(socket.port, sharedPort)) {
    socket.close();
    throw new Error(`sharing UDP port ${sharedPort} at ${host} failed`);
  }
  return {
    kind: "runtime",
    port: sharedPort ?? socket.port,
    fd: own.length === 1 ? own[0] : undefined,
    sendNow(datagram, toPort, toHost) {
      try {
        return socket.send(datagram, toPort, toHost);
      } catch {
        // There is no route, or the socket does not support the address family.
        return false;
      }
    },
    sendMany(all) {
      const parts: (Uint8Array | number | string)[] = [];
      for (const one of all) parts.push(one.datagram, one.port, one.host);
      try {
        return socket.sendMany(parts);
      } catch {
        return 0;
      }
    },
    unref: () => socket.unref(),
    close: () => socket.close(),
  };
}
