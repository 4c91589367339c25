import { CellError, errorCode, formatAddress, plainHost } from "../../../base/mod.ts";
import { type DatagramSocket, openDatagramSocket } from "../../../net/udp/mod.ts";
import type { DnsResolver } from "./dns_resolver.ts";
import { parseAddress } from "./socket_address.ts";

/** A callback for a received datagram and its source address. It may retain the bytes. */
export type DatagramReceiver = (datagram: Uint8Array, from: string) => void;

/** The address and dependencies of a `UdpSocket`. */
export interface UdpSocketOptions {
  /** The IP address to bind. "::" means all IPv6 and IPv4 addresses, and falls back to "0.0.0.0" without IPv6. */
  readonly host: string;
  /** The port to bind; 0 lets the kernel choose. */
  readonly port: number;
  /** See `DatagramOptions`. */
  readonly publicHost?: string | undefined;
  readonly onDatagram: DatagramReceiver;
  readonly resolver: DnsResolver;
}

/**
 * A UDP socket for gossip. It drops datagrams that the kernel does not accept at once: they would be stale later, and
 * the protocol tolerates loss.
 */
export class UdpSocket {
  private constructor(private readonly socket: DatagramSocket, private readonly resolver: DnsResolver) {}

  /** Binds the socket. Throws UNAVAILABLE, naming the address, if that fails. */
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

  /**
   * Sends a datagram to "HOST:PORT". Returns false if it was dropped, as happens while a DNS name is not resolved yet.
   */
  send(to: string, datagram: Uint8Array): boolean {
    const address = parseAddress(to);
    const host = address === undefined ? undefined : this.resolver.now(address.host);
    return address !== undefined && host !== undefined && this.socket.sendNow(datagram, address.port, host);
  }

  unref(): void {
    this.socket.unref();
  }

  close(): void {
    this.socket.close();
  }
}
