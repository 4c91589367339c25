import { ANY_HOSTS, toCellError, TokenBucket } from "../../base/mod.ts";
import {
  helloDelayMs,
  type MulticastOptions,
  MulticastReceiver,
  MulticastSender,
} from "../../cluster/gossip/lan_discovery/mod.ts";
import { parseHostPort } from "../../host/home/mod.ts";
import { type Address, packAddress } from "../core/mod.ts";
import type { DhtSocket, MultihomedDht } from "../network/mod.ts";
import { type OwnSubnets, REREAD_MS } from "./own_subnets.ts";

/** Another group and port than those of a cluster's hellos, so that neither sees the other's datagrams. */
const GROUP = "239.255.42.2";
const PORT = 9047;
const LOOPBACK = "127.0.0.1";
/** A hello is this text, the sender's node id, and its DHT port in two bytes. A read-only node says port 0. */
const MAGIC = "cell dht 1";
const HELLO_BYTES = MAGIC.length + 20 + 2;
/** The limit on answers, and that on joins. The sender of a hello may be forged. */
const PER_SECOND = 5;
const BURST = 20;

/**
 * Finds the DHT nodes of the LAN. Each node sends hellos by multicast, and each that hears one answers with its own by
 * unicast, so an answer is never longer than its question. A hello is only an address to bootstrap from.
 */
export class LanNeighbours {
  readonly #answers = new TokenBucket(PER_SECOND, BURST, performance.now());
  readonly #joins = new TokenBucket(PER_SECOND, BURST, performance.now());
  #sender: MulticastSender | undefined;
  #receiver: MulticastReceiver | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #hellos = 0;
  #hostBesideNeighbour: string | undefined;
  #problem: string | undefined;
  #isClosed = false;

  /** `socket` is the IPv4 socket of `network`. */
  constructor(
    private readonly network: MultihomedDht,
    private readonly socket: DhtSocket,
    private readonly subnets: OwnSubnets,
    private readonly log: (line: string) => void,
  ) {}

  /** Sends a hello now, and further ones until `close`. A failure is logged once, and retried with the next hello. */
  async greet(): Promise<void> {
    const problem = await this.#sendHello().catch((error: unknown) => toCellError(error).message);
    if (this.#isClosed) return this.close();
    if (problem !== undefined && problem !== this.#problem) this.log(`warn: looking for neighbours: ${problem}`);
    this.#problem = problem;
    const delayMs = helloDelayMs(++this.#hellos, this.network.nodes === 0, Math.random());
    this.#greetAt(performance.now() + delayMs, this.subnets.hosts.join());
  }

  /** Greets at `atMs`, or as soon as this machine has other addresses than `hosts`. */
  #greetAt(atMs: number, hosts: string): void {
    const leftMs = atMs - performance.now();
    if (this.subnets.hosts.join() !== hosts) this.#hellos = 0;
    if (leftMs <= 0 || this.#hellos === 0) return void this.greet();
    this.#timer = setTimeout(() => this.#greetAt(atMs, hosts), Math.min(leftMs, REREAD_MS)).unref();
  }

  /** Read-only neighbours never tell this node its address, and would not find what it announces. */
  #assumeAddress(): void {
    const hosts = this.#multicastOptions().interfaces ?? [];
    // The first interface may be a bridge for containers, or a VPN.
    const host = hosts.find((one) => one === this.#hostBesideNeighbour) ?? hosts[0];
    this.socket.node.assumedAddress = host === undefined ? undefined : packAddress(host, this.socket.udp.port);
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    this.#sender?.close();
    this.#receiver?.close();
    this.#sender = undefined;
    this.#receiver = undefined;
  }

  async #sendHello(): Promise<string | undefined> {
    const options = this.#multicastOptions();
    this.#assumeAddress();
    this.#sender ??= await MulticastSender.open(
      options,
      (hello, from) => this.#hear(hello, from, false),
      this.socket.host,
    );
    // Send even if no receiver opens: the answers alone let this node in.
    try {
      this.#receiver ??= await MulticastReceiver.open(options, (hello, from) => this.#hear(hello, from, true));
      this.#receiver.join();
    } finally {
      this.#sender.send(this.#hello());
    }
    return this.#sender.problem;
  }

  #multicastOptions(): MulticastOptions {
    const { socket: { host }, subnets } = this;
    return {
      group: GROUP,
      port: PORT,
      // Use loopback only without a LAN. A node that met this one there would tell others an address that they ignore.
      get interfaces(): readonly string[] {
        if (!ANY_HOSTS.has(host)) return subnets.has(packAddress(host, PORT)) ? [host] : [];
        return subnets.hosts.length > 0 ? subnets.hosts : [LOOPBACK];
      },
    };
  }

  #hello(): Uint8Array {
    const { node, udp } = this.socket;
    const hello = Buffer.from(`${MAGIC}${node.id}\0\0`, "latin1");
    hello.writeUInt16BE(node.isReadOnly ? 0 : udp.port, HELLO_BYTES - 2);
    return hello;
  }

  #hear(datagram: Uint8Array, from: string, isQuestion: boolean): void {
    const { node } = this.socket;
    const source = parseHostPort(from);
    if (datagram.length !== HELLO_BYTES || source === undefined) return;
    const hello = Buffer.from(datagram);
    const isOwn = hello.toString("latin1", MAGIC.length, HELLO_BYTES - 2) === node.id;
    if (isOwn || hello.toString("latin1", 0, MAGIC.length) !== MAGIC) return;
    if (!this.subnets.has(packAddress(source.host, source.port))) return;
    this.#hostBesideNeighbour = this.subnets.hostBeside(packAddress(source.host, source.port));
    this.#assumeAddress();
    if (isQuestion && !node.isReadOnly && this.#answers.take(performance.now())) {
      this.#sender?.answer(from, this.#hello());
    }
    const port = hello.readUInt16BE(HELLO_BYTES - 2);
    if (port !== 0) this.#meet(packAddress(source.host, port));
  }

  #meet(address: Address): void {
    const isKnown = [...this.socket.node.table.entries()].some((entry) => entry.address === address);
    if (isKnown || !this.#joins.take(performance.now())) return;
    // Republish at once: whatever this node has announced while it was alone is stored nowhere.
    this.network.join([address]).then(() => this.#isClosed || this.network.republish()).catch((error: unknown) => {
      if (!this.#isClosed) this.log(`warn: joining a neighbour: ${toCellError(error).message}`);
    });
  }
}
