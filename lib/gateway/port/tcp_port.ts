import type { Socket } from "node:net";
import { addCount, holdsWithin, MINUTE, Notifier } from "../../base/mod.ts";
import type { ListenAddress } from "../../host/home/mod.ts";
import { canShareListeningSockets, ListeningSocket, PLACEHOLDER_ADDRESS } from "../../host/sys/tcp_listeners/mod.ts";
import { networkOf } from "../../net/tls/mod.ts";
import { reset, Tunnel, type TunnelOptions } from "../../service/tcp/mod.ts";
import type { BusyClient } from "../context/mod.ts";
import { usableAddress } from "./public_port.ts";
import { SocketHandover } from "./socket_handover.ts";

/** The maximum number of connections to one port from an IPv4 address, or from a /64 of IPv6. */
export const CONNECTIONS_PER_ADDRESS_MAX = 128;
const CONNECTIONS_MAX = 8192;
/** After this silence the kernel probes a visitor. An idle connection stays, and that of a vanished device frees its place. */
const KEEPALIVE_MS = 1 * MINUTE;

/** The options of `TcpPort`. */
export interface TcpPortOptions extends Pick<TunnelOptions, "open" | "warn"> {
  /** Counts a new connection, and returns whether its address is within its rate. */
  isWithinRate(address: string): boolean;
}

/** A public port of `[cell.ports]`. */
export class TcpPort {
  readonly #tunnel: Tunnel;
  readonly #listening = new DisposableStack();
  readonly #sockets = new Set<Socket>();
  readonly #countByNetwork = new Map<string, number>();
  readonly #socketClosed = new Notifier();

  private constructor(publicPort: number, private readonly options: TcpPortOptions) {
    this.#tunnel = new Tunnel({ ...options, publicPort, admit: (socket) => this.#admit(socket) });
  }

  /** Like `PublicPort.open`. */
  static async open(address: ListenAddress, options: TcpPortOptions): Promise<TcpPort> {
    const opened = new TcpPort(address.port, options);
    try {
      await opened.#listen(usableAddress(address));
      return opened;
    } catch (error) {
      opened.stopAccepting();
      throw error;
    }
  }

  busyClients(): BusyClient[] {
    return this.#tunnel.busyClients().map((client) => ({ client, cancel: () => void client.close() }));
  }

  /** Frees the port, or leaves it to the next gateway. */
  stopAccepting(): void {
    this.#listening.dispose();
  }

  /** Stops accepting, and resets the connections that are still open when `timeUp` resolves. */
  async close(timeUp: Promise<void>): Promise<void> {
    this.stopAccepting();
    await Promise.race([
      timeUp,
      holdsWithin(Infinity, () => this.#sockets.size === 0, { changed: this.#socketClosed }),
    ]);
    this.#sockets.forEach(reset);
    await this.#tunnel.close();
  }

  async #listen(address: ListenAddress): Promise<void> {
    const listening = this.#listening;
    listening.defer(() => this.#tunnel.stopListening());
    if (!canShareListeningSockets()) return void await this.#tunnel.listen(address.port, address.host);
    const handover = new SocketHandover(address, "tcp");
    const socket = await handover.request() ?? ListeningSocket.bind(address.host, address.port);
    listening.defer(() => socket.close());
    listening.defer(socket.attach(await this.#tunnel.listen(PLACEHOLDER_ADDRESS.port, PLACEHOLDER_ADDRESS.host)));
    listening.adopt(await handover.offer(socket), (offer) => void offer?.close());
  }

  #admit(socket: Socket): string | undefined {
    const address = socket.remoteAddress?.replace(/^::ffff:(?=.*\.)/, "");
    if (address === undefined) return "its client has closed it already";
    const network = networkOf(address);
    const count = this.#countByNetwork.get(network) ?? 0;
    if (count >= CONNECTIONS_PER_ADDRESS_MAX) return `${address} has ${count} connections, which is the limit`;
    if (this.#sockets.size >= CONNECTIONS_MAX) return `the port has ${CONNECTIONS_MAX} connections, which is the limit`;
    if (!this.options.isWithinRate(address)) return `${address} connects faster than public_rate allows`;
    this.#countByNetwork.set(network, count + 1);
    this.#sockets.add(socket);
    socket.setKeepAlive(true, KEEPALIVE_MS).once("close", () => this.#forget(socket, network));
    return undefined;
  }

  #forget(socket: Socket, network: string): void {
    addCount(this.#countByNetwork, network, -1);
    this.#sockets.delete(socket);
    this.#socketClosed.notify();
  }
}
