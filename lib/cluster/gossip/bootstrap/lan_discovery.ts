import { formatAddress, MS } from "../../../base/mod.ts";
import {
  helloDelayMs,
  type MulticastOptions,
  MulticastReceiver,
  MulticastSender,
  type SeekKnowledge,
  SeekResponder,
} from "../lan_discovery/mod.ts";

/** The minimum interval between two hellos, however often `hurry` is called. */
export const HURRIED_HELLO_MS = 250 * MS;

/** The settings and callbacks of `LanDiscovery`. */
export interface LanDiscoveryOptions extends SeekKnowledge {
  readonly multicast: MulticastOptions;
  /** Handles a multicast datagram. Returns false if it is not a hello of this cluster. */
  onDatagram(datagram: Uint8Array, from: string): boolean;
  /** Called once if multicast cannot be sent or received. */
  onProblem(problem: string): void;
  random(): number;
  nowMs(): number;
}

/**
 * Finds nodes on the local network by sending, receiving and answering multicast hellos. Does nothing without
 * multicast.
 */
export class LanDiscovery {
  nextHelloAtMs: number;
  #sender: MulticastSender | undefined;
  #receiver: MulticastReceiver | undefined;
  #sent = 0;
  #saidAtMs = -Infinity;
  #isClosed = false;
  #hasProblem = false;
  readonly #responder: SeekResponder;

  private constructor(private readonly options: LanDiscoveryOptions) {
    this.nextHelloAtMs = options.nowMs();
    this.#responder = new SeekResponder(options, options.nowMs());
  }

  static async open(options: LanDiscoveryOptions): Promise<LanDiscovery> {
    const lan = new LanDiscovery(options);
    const { group, port, interfaces } = options.multicast;
    try {
      lan.#receiver = await MulticastReceiver.open(
        options.multicast,
        (datagram, from) => lan.#onDatagram(datagram, from),
      );
      const host = interfaces?.length === 1 ? interfaces[0] : undefined;
      lan.#sender = await MulticastSender.open(options.multicast, () => {}, host);
      lan.#receiver.unref();
      lan.#sender.unref();
    } catch (error) {
      lan.#receiver?.close();
      lan.#receiver = undefined;
      lan.nextHelloAtMs = Infinity;
      lan.#report(`listening to ${formatAddress(group, port)}: ${(error as Error).message}`);
    }
    return lan;
  }

  /** Multicasts a hello and schedules the next one. `hello` is undefined while the node has no cluster key. */
  sayHello(hello: Uint8Array | undefined, isAlone: boolean): void {
    if (this.#sender === undefined) return;
    this.#saidAtMs = this.options.nowMs();
    this.nextHelloAtMs = this.#saidAtMs + helloDelayMs(++this.#sent, isAlone, this.options.random());
    this.#receiver?.join();
    if (hello !== undefined && this.#sender.send(hello) === 0) this.#report(`sending: ${this.#sender.problem}`);
  }

  /** Resets the hello backoff. Call it when this node finds itself alone. */
  hurry(): void {
    if (this.#sender === undefined) return;
    this.#sent = 0;
    this.nextHelloAtMs = Math.max(this.options.nowMs(), this.#saidAtMs + HURRIED_HELLO_MS);
  }

  close(): void {
    this.#isClosed = true;
    this.nextHelloAtMs = Infinity;
    this.#receiver?.close();
    this.#sender?.close();
  }

  #onDatagram(datagram: Uint8Array, from: string): void {
    if (this.#isClosed || this.options.onDatagram(datagram, from)) return;
    const answer = this.#responder.answer(datagram, this.options.nowMs());
    if (answer !== undefined) this.#sender?.answer(from, answer);
  }

  #report(problem: string): void {
    if (!this.#hasProblem) this.options.onProblem(problem);
    this.#hasProblem = true;
  }
}
