import { isPrivateAddress, MINUTE, plainHost, SECOND, setBounded } from "../../base/mod.ts";
import type { DatagramOptions, DatagramSocket, UdpKind } from "./datagram_socket.ts";
import { SecondAddressSockets } from "./second_addresses.ts";

/** The maximum number of peers whose local destination address is remembered. The least recently heard is evicted. */
const PEERS_MAX = 16_384;
/**
 * A peer's entry expires after this much silence, like a NAT mapping. This machine may have lost the address by then.
 */
const PEER_MS = 2 * MINUTE;
/** The interval at which the machine's addresses are rechecked, while the wildcard socket receives datagrams. */
const REFRESH_MS = 1 * SECOND;

/** Opens one socket. With `sharedPort`, it shares that port with a socket of this process that listens on all addresses. */
export type OpenOne = (options: DatagramOptions, sharedPort?: number) => Promise<DatagramSocket>;

/**
 * A socket that replies to each peer from the address to which that peer sent, because a NAT router drops other
 * replies. The runtime does not report that address, so each secondary address of the machine has its own socket.
 */
export class AllAddressesSocket implements DatagramSocket {
  #first!: DatagramSocket;
  readonly #seconds: SecondAddressSockets<DatagramSocket>;
  /**
   * The local address that each peer sent to, by "PORT HOST"; empty for the wildcard socket. Unused while there is no
   * secondary socket.
   */
  readonly #peers = new Map<string, { readonly address: string; readonly atMs: number }>();
  #refreshedAtMs = performance.now();

  private constructor(private readonly options: DatagramOptions, openOne: OpenOne) {
    this.#seconds = new SecondAddressSockets(options.host, options.isIpv6Only ?? false, async (address) => {
      const onDatagram = (datagram: Uint8Array, port: number, host: string): void => {
        setBounded(this.#peers, peerKey(port, host), { address, atMs: performance.now() }, PEERS_MAX);
        options.onDatagram(datagram, port, host);
      };
      const socket = await openOne({ ...options, host: address, port: 0, kind: "runtime", onDatagram }, this.port);
      // Only the wildcard socket keeps the process alive.
      socket.unref();
      return socket;
    });
  }

  /** Throws what `openOne` throws for the first socket. */
  static async open(options: DatagramOptions, openOne: OpenOne): Promise<AllAddressesSocket> {
    const socket = new AllAddressesSocket(options, openOne);
    const onDatagram = (datagram: Uint8Array, port: number, host: string): void => {
      socket.#noteAtFirst(port, host);
      options.onDatagram(datagram, port, host);
    };
    socket.#first = await openOne({ ...options, onDatagram });
    await socket.#seconds.refresh();
    return socket;
  }

  get kind(): UdpKind {
    return this.#first.kind;
  }

  get port(): number {
    return this.#first.port;
  }

  send(datagram: Uint8Array, port: number, host: string): void {
    const second = this.#secondFor(port, host);
    if (second === undefined) this.#first.send(datagram, port, host);
    else second.send(datagram, port, plainHost(host));
  }

  sendNow(datagram: Uint8Array, port: number, host: string): boolean {
    // A secondary socket fails if this machine has lost its address.
    return this.#secondFor(port, host)?.sendNow(datagram, port, plainHost(host)) ||
      this.#first.sendNow(datagram, port, host);
  }

  unref(): void {
    this.#first.unref();
  }

  close(): void {
    this.#seconds.close();
    this.#first.close();
  }

  /**
   * Records a datagram on the wildcard socket. It may have been sent to a new address of the machine, so refresh the
   * sockets for the peer's next datagram.
   */
  #noteAtFirst(port: number, host: string): void {
    const nowMs = performance.now();
    if (this.#seconds.size > 0) setBounded(this.#peers, peerKey(port, host), { address: "", atMs: nowMs }, PEERS_MAX);
    if (nowMs - this.#refreshedAtMs < REFRESH_MS) return;
    this.#refreshedAtMs = nowMs;
    void this.#seconds.refresh();
  }

  #secondFor(port: number, host: string): DatagramSocket | undefined {
    if (this.#seconds.size === 0) return undefined;
    const peer = this.#peers.get(peerKey(port, host));
    if (peer !== undefined && performance.now() - peer.atMs < PEER_MS) return this.#seconds.at(peer.address);
    const { publicHost } = this.options;
    const isOverInternet = publicHost !== undefined && !isPrivateAddress(publicHost) &&
      !isPrivateAddress(plainHost(host));
    return isOverInternet ? this.#seconds.at(publicHost) : undefined;
  }
}

function peerKey(port: number, host: string): string {
  return `${port} ${plainHost(host)}`;
}
