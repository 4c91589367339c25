import { isPrivateAddress, MINUTE, plainHost, SECOND, setBounded } from "../../base/mod.ts";
import type { DatagramOptions, DatagramSocket, UdpKind } from "./datagram_socket.ts";
import { SecondAddressSockets } from "./second_addresses.ts";

/** Peers that are remembered with the address at which they asked. The one that was silent longest makes room. */
const PEERS_MAX = 16_384;
/** A peer is forgotten after this silence, as a router would forget it. Its address may have left this machine. */
const PEER_MS = 2 * MINUTE;
/** While datagrams come to the first socket, the machine's addresses are checked so often. */
const REFRESH_MS = 1 * SECOND;

/** Opens one socket. With `sharedPort`, it shares that port with a socket of this process that listens on all addresses. */
export type OpenOne = (options: DatagramOptions, sharedPort?: number) => Promise<DatagramSocket>;

/**
 * A socket that answers each peer from the address that the peer has sent to. A router lets no other answer in. The runtime does not
 * tell that address, so each second address of the machine has a socket of its own.
 */
export class AllAddressesSocket implements DatagramSocket {
  #first!: DatagramSocket;
  readonly #seconds: SecondAddressSockets<DatagramSocket>;
  /** By "PORT HOST"; the address is empty for the first socket. Nothing is noted while there is no second one. */
  readonly #peers = new Map<string, { readonly address: string; readonly atMs: number }>();
  #refreshedAtMs = performance.now();

  private constructor(private readonly options: DatagramOptions, openOne: OpenOne) {
    this.#seconds = new SecondAddressSockets(options.host, options.isIpv6Only ?? false, async (address) => {
      const onDatagram = (datagram: Uint8Array, port: number, host: string): void => {
        setBounded(this.#peers, peerKey(port, host), { address, atMs: performance.now() }, PEERS_MAX);
        options.onDatagram(datagram, port, host);
      };
      const socket = await openOne({ ...options, host: address, port: 0, kind: "runtime", onDatagram }, this.port);
      // The first socket decides whether the process lives on.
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
    // A second socket fails when its address has left this machine.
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

  /** A datagram to an address that the machine has just been given arrives here, too. The peer's next one finds its socket. */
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
