import { errorCode, formatAddress, succeeds } from "../../../base/mod.ts";
import { parseAddress } from "../transport/socket_address.ts";
import type { DatagramReceiver } from "../transport/udp_socket.ts";
import { ownInterfaces } from "./network_interfaces.ts";
import type { MulticastOptions } from "./multicast_options.ts";

/** The multicast hop limit, which keeps datagrams on this machine's own links. */
const TTL = 1;

/** Sends datagrams to a multicast group on every interface, and receives the unicast answers. */
export class MulticastSender {
  /** Why the last datagram could not be sent on any interface; undefined if it was sent. */
  problem: string | undefined;

  private constructor(
    private readonly socket: Bun.udp.Socket<"buffer">,
    private readonly options: MulticastOptions,
  ) {}

  /** Opens the socket at `host`. Throws the system's error if the machine has no IPv4. */
  static async open(
    options: MulticastOptions,
    onAnswer: DatagramReceiver,
    host: string = "0.0.0.0",
  ): Promise<MulticastSender> {
    const socket = await Bun.udpSocket({
      hostname: host,
      port: 0,
      binaryType: "buffer",
      socket: {
        data: (_, datagram, port, host) => onAnswer(datagram, formatAddress(host, port)),
        error() {},
      },
    });
    return new MulticastSender(socket, options);
  }

  /** Sends a datagram on every interface. Returns the number of interfaces that succeeded. */
  send(datagram: Uint8Array): number {
    const { group, port, interfaces } = this.options;
    const problems: string[] = [];
    const used = (interfaces ?? ownInterfaces()).filter((address) => {
      try {
        this.socket.setMulticastInterface(address);
        this.socket.setMulticastTTL(TTL);
        this.socket.setMulticastLoopback(true);
        return this.socket.send(datagram, port, group);
      } catch (error) {
        problems.push(`${address}: ${errorCode(error) ?? (error as Error).message}`);
        return false;
      }
    });
    this.problem = used.length > 0 ? undefined : problems.join(", ") || "no interface with an IPv4 address";
    return used.length;
  }

  /** Sends a unicast answer. Ignores send errors, as if the datagram had been lost. */
  answer(to: string, datagram: Uint8Array): void {
    const address = parseAddress(to);
    // Treat a failure as a lost datagram. The asker repeats its question.
    if (address !== undefined) succeeds(() => this.socket.send(datagram, address.port, address.host));
  }

  unref(): void {
    this.socket.unref();
  }

  close(): void {
    this.socket.close();
  }
}
