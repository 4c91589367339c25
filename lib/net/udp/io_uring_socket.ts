import { isIP } from "node:net";
import { DatagramRing, RawDatagramSocket } from "../../host/sys/mod.ts";
import { type BoundSocket, DATAGRAM_BYTES_MAX, type DatagramOptions } from "./datagram_socket.ts";

/** Binds a socket that is read through io_uring. Returns undefined if io_uring is unavailable. */
export function bindRingSocket(
  { host, port, isIpv6Only = false, onDatagram }: DatagramOptions,
): BoundSocket | undefined {
  if (process.platform !== "linux" || isIP(host) === 0) return undefined;
  const socket = new RawDatagramSocket(host, port, isIpv6Only);
  let ring: DatagramRing;
  try {
    ring = new DatagramRing(socket.fd, DATAGRAM_BYTES_MAX, onDatagram);
  } catch {
    socket.close();
    return undefined;
  }
  return {
    kind: "uring",
    port: socket.port,
    fd: socket.fd,
    sendNow: (datagram, toPort, toHost) => socket.send(datagram, toPort, toHost),
    unref() {},
    close() {
      ring.close();
      socket.close();
    },
  };
}
