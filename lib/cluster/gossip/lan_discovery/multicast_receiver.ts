import { createSocket, type Socket } from "node:dgram";
import { errorCode, formatAddress } from "../../../base/mod.ts";
import type { DatagramReceiver } from "../transport/udp_socket.ts";
import { ownInterfaces } from "./network_interfaces.ts";
import type { MulticastOptions } from "./multicast_options.ts";

/**
 * Receives the datagrams of a multicast group. It uses node:dgram, the only UDP socket with a documented `reuseAddr`,
 * so that several processes on one machine can listen. The socket is bound to the group's address, so it receives
 * nothing else.
 */
export class MulticastReceiver {
  readonly #joined = new Set<string>();

  private constructor(private readonly socket: Socket, private readonly options: MulticastOptions) {}

  /**
   * Opens the socket and joins the group. Throws the system's error if the port cannot be shared or no interface can
   * join.
   */
  static async open(options: MulticastOptions, onDatagram: DatagramReceiver): Promise<MulticastReceiver> {
    const socket = createSocket({ type: "udp4", reuseAddr: true });
    socket.on("message", (datagram, { address, port }) => onDatagram(datagram, formatAddress(address, port)));
    const bound = Promise.withResolvers<void>();
    socket.once("error", bound.reject);
    socket.bind(options.port, options.group, bound.resolve);
    try {
      await bound.promise;
      // Later errors can only come from sending, and this socket never sends.
      socket.on("error", () => {});
      const receiver = new MulticastReceiver(socket, options);
      const problems = receiver.join();
      if (receiver.#joined.size === 0) throw new Error(problems.join(", ") || "no interface with an IPv4 address");
      return receiver;
    } catch (error) {
      socket.close();
      throw error;
    }
  }

  /** Joins the group on new interfaces. Returns an error message for each interface that failed. */
  join(): string[] {
    const wanted = this.options.interfaces ?? ownInterfaces();
    // An interface that went and comes back has to be joined again.
    for (const address of this.#joined) if (!wanted.includes(address)) this.#joined.delete(address);
    return wanted.filter((address) => !this.#joined.has(address)).flatMap((address) => {
      try {
        this.socket.addMembership(this.options.group, address);
      } catch (error) {
        // EADDRINUSE is harmless: the interface has two addresses, or has already joined.
        if (errorCode(error) !== "EADDRINUSE") return [`${address}: ${errorCode(error) ?? (error as Error).message}`];
      }
      this.#joined.add(address);
      return [];
    });
  }

  unref(): void {
    this.socket.unref();
  }

  close(): void {
    this.socket.close();
  }
}
