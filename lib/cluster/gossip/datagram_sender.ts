import { formatAddress } from "../../base/mod.ts";
import type { Clocks } from "./gossip_options.ts";
import type { GossipState } from "./gossip_state.ts";
import { encodeHello } from "./bootstrap/hello_payload.ts";
import { DatagramKind } from "./encryption/mod.ts";
import type { SocketAddress } from "./transport/socket_address.ts";

/** Encrypts and sends this node's gossip datagrams. Sends nothing while the node has no cluster key. */
export class DatagramSender {
  constructor(
    private readonly state: GossipState,
    private readonly clocks: Clocks,
    private readonly socket: { send(to: string, datagram: Uint8Array): void },
  ) {}

  send(to: string, kind: DatagramKind, payload: Uint8Array): void {
    const datagram = this.#seal(kind, payload);
    if (datagram !== undefined) this.socket.send(to, datagram);
  }

  sayHello(to: SocketAddress, wantsAnswer: boolean): void {
    this.send(formatAddress(to.host, to.port), DatagramKind.HELLO, this.#hello(wantsAnswer));
  }

  /** Returns an encrypted multicast hello, or undefined while the node has no cluster key. */
  helloToAll(): Uint8Array | undefined {
    return this.#seal(DatagramKind.HELLO, this.#hello(true));
  }

  #hello(wantsAnswer: boolean): Uint8Array {
    return encodeHello({ wantsAnswer, record: this.state.description.record });
  }

  #seal(kind: DatagramKind, payload: Uint8Array): Uint8Array | undefined {
    return this.state.seal.seal(kind, payload, this.clocks.wallMs());
  }
}
