import { CellError, errorCode, formatAddress, plainHost } from "../../../base/mod.ts";
import { type DatagramSocket, openDatagramSocket } from "../../../net/udp/mod.ts";
import { GOSSIP_PORT } from "../../../host/home/mod.ts";
import type { DnsResolver } from "./dns_resolver.ts";
import { parseAddress } from "./socket_address.ts";

/** Takes a datagram and where it came from. The function may keep the bytes. */
export type DatagramReceiver = (datagram: Uint8Array, from: string) => void;

/** Where a node's datagrams go out and come in. */
export interface UdpSocketOptions {
  /** The IP address to listen at; "::" is all of them, of IPv4 too, "0.0.0.0" where there is no IPv6. */
  readonly host: string;
  /** 0 lets the kernel choose. */
  readonly port: number;
  /** See `DatagramOptions`. */
  readonly publicHost?: string | undefined;
  readonly onDatagram: DatagramReceiver;
  readonly resolver: DnsResolver;
}

/**
 * A UDP socket for gossip: nothing is queued, since what the kernel does not take now would be stale later, and losing
 * datagrams is what the protocol is made for.
 */
export class UdpSocket {
  /** Datagrams that could not be sent. */
  dropped = 0;

  private constructor(private readonly socket: DatagramSocket, private readonly resolver: DnsResolver) {}

  /** Throws UNAVAILABLE naming the address when it cannot be listened at. */
  static async open(options: UdpSocketOptions): Promise<UdpSocket> {
    const { host, port, publicHost, onDatagram, resolver } = options;
    try {
      const socket = await openDatagramSocket({
        host,
        port,
        publicHost,
        onDatagram: (datagram, port, host) => onDatagram(datagram, formatAddress(plainHost(host), port)),
      });
      return new UdpSocket(socket, resolver);
    } catch (error) {
      const code = errorCode(error);
      const isWithoutIpv6 = host === "::" && (code === "EAFNOSUPPORT" || code === "EADDRNOTAVAIL");
      if (isWithoutIpv6) return await UdpSocket.open({ ...options, host: "0.0.0.0" });
      throw new CellError(
        "UNAVAILABLE",
        `listening for gossip at UDP ${formatAddress(host, port)}: ${code ?? (error as Error).message}`,
        { cause: error },
      );
    }
  }

  get port(): number {
    return this.socket.port;
  }

  /** Sends to "HOST:PORT". False when it was dropped, as is what goes to a name whose address is not known yet. */
  send(to: string, datagram: Uint8Array): boolean {
    const address = parseAddress(to);
    const host = address === undefined ? undefined : this.resolver.now(address.host);
    const isSent = address !== undefined && host !== undefined && this.socket.sendNow(datagram, address.port, host);
    if (!isSent) this.dropped++;
    return isSent;
  }

  unref(): void {
    this.socket.unref();
  }

  close(): void {
    this.socket.close();
  }
}

/** At the port that was asked for, or the usual one, or where that is taken any. Throws UNAVAILABLE as `UdpSocket.open`. */
export async function openGossipSocket(
  port: number | undefined,
  where: Omit<UdpSocketOptions, "port">,
): Promise<UdpSocket> {
  if (port !== undefined) return await UdpSocket.open({ ...where, port });
  try {
    return await UdpSocket.open({ ...where, port: GOSSIP_PORT });
  } catch (error) {
    if (errorCode((error as Error).cause) !== "EADDRINUSE") throw error;
    return await UdpSocket.open({ ...where, port: 0 });
  }
}
