import { CellError, DeadlineTimer, errorCode, SECOND } from "../../base/mod.ts";
import { type DatagramSocket, openDatagramSocket } from "../../net/udp/mod.ts";
import {
  addressText,
  DhtNode,
  type DhtOptions,
  hostOf,
  type Id,
  ID_BYTES,
  packAddress,
  portOf,
  randomBinary,
} from "../core/mod.ts";
import { CRYPTOGRAPHY } from "./item_signing.ts";

const GRACE_MS_MAX = 1 * SECOND;

const pool = new Uint32Array(256);
let pooled = 0;

/** Returns a cryptographically secure random number in [0, 1), for transaction ids and token secrets. */
function secureRandom(): number {
  if (pooled === 0) pooled = crypto.getRandomValues(pool).length;
  return pool[--pooled]! / 2 ** 32;
}

/** The address, node id and options of a `DhtSocket`. */
export interface DhtSocketOptions extends Partial<DhtOptions> {
  readonly host: string;
  readonly port: number;
  /** The node's id. @default a random id */
  readonly id?: Id | undefined;
}

/** Drives one node: a UDP socket and a timer. */
export class DhtSocket {
  readonly node: DhtNode;
  readonly #timer = new DeadlineTimer(() => performance.now(), () => this.#onTimer());
  readonly #waiting = new Set<(error: CellError) => void>();
  #armedForMs = Infinity;
  #isClosed = false;

  private constructor(readonly udp: DatagramSocket, readonly host: string, id: Id, options: Partial<DhtOptions>) {
    const world = {
      family: host.includes(":") ? 6 : 4,
      id,
      port: udp.port,
      cryptography: CRYPTOGRAPHY,
      random: secureRandom,
      send: (to: string, packet: string) => udp.send(Buffer.from(packet, "latin1"), portOf(to), hostOf(to)),
    } as const;
    this.node = new DhtNode(world, options, performance.now());
    this.act(() => {});
  }

  /** Throws UNAVAILABLE, with the system's error as its cause, if the address cannot be listened at. */
  static async open({ host, port, id, ...options }: DhtSocketOptions): Promise<DhtSocket> {
    let opened: DhtSocket | undefined = undefined;
    const udp = await openDatagramSocket({
      host,
      port,
      isIpv6Only: host.includes(":"),
      onDatagram: (datagram, fromPort, fromHost) => opened && opened.#receive(datagram, fromPort, fromHost),
    }).catch((error: unknown) => {
      if (error instanceof CellError) throw error;
      const why = errorCode(error) ?? (error as Error).message;
      const advice = why === "EADDRINUSE" ? ". Choose another port with --port." : "";
      const where = addressText(packAddress(host, port));
      throw new CellError("UNAVAILABLE", `listening for the DHT at UDP ${where}: ${why}${advice}`, { cause: error });
    });
    return opened = new DhtSocket(udp, host, id ?? randomBinary(ID_BYTES, secureRandom), options);
  }

  /** The HOST:PORT on which the socket listens. */
  get listen(): string {
    return addressText(packAddress(this.host, this.udp.port));
  }

  /** Calls `tell` with the node and the current time, then reschedules the timer. */
  act(tell: (node: DhtNode, nowMs: number) => void): void {
    tell(this.node, performance.now());
    this.#timer.setFor(this.#armedForMs = this.node.nextAtMs);
  }

  /** Runs a callback-style operation of the node as a promise. Throws UNAVAILABLE if the socket closes first. */
  run<T>(begin: (node: DhtNode, nowMs: number, onDone: (result: T) => void) => void): Promise<T> {
    if (this.#isClosed) return Promise.reject(stopped());
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    this.#waiting.add(reject);
    this.act((node, nowMs) => begin(node, nowMs, resolve));
    return promise.finally(() => this.#waiting.delete(reject));
  }

  close(): void {
    this.#isClosed = true;
    this.#timer.stop();
    this.udp.close();
    for (const reject of this.#waiting) reject(stopped());
  }

  /**
   * Ticks the node. A late timer means that this process stalled, so the tick is delayed by as much again, lest unread
   * answers count as slow.
   */
  #onTimer(): void {
    const lateMs = Math.min(Math.max(performance.now() - this.#armedForMs, 0), GRACE_MS_MAX);
    setTimeout(() => this.#isClosed || this.act((node, nowMs) => node.tick(nowMs)), lateMs).unref();
  }

  #receive(datagram: Uint8Array, port: number, host: string): void {
    const packet = Buffer.prototype.toString.call(datagram, "latin1");
    this.node.receive(packAddress(host, port), packet, performance.now());
    if (this.node.nextAtMs < this.#armedForMs) this.act(() => {});
  }
}

function stopped(): CellError {
  return new CellError("UNAVAILABLE", "this node of the DHT is stopping");
}
