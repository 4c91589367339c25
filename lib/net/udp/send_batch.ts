import { setSegmentBytes } from "../../host/sys/mod.ts";
import type { Addressed, BoundSocket, DatagramSocket, UdpKind } from "./datagram_socket.ts";

/**
 * The maximum number of datagrams into which the kernel splits one send. A full batch is sent without waiting for the
 * end of the tick.
 */
export const BATCH_MAX = 64;
/**
 * The minimum number of datagrams worth sending as one buffer with `UDP_SEGMENT`, which costs two more system calls and
 * a copy.
 */
const JOINED_MIN = 4;
/** The size limit of a joined send, which is one UDP packet until the kernel splits it. */
const JOINED_BYTES_MAX = 65_000;

/**
 * Batches the datagrams of one event-loop tick, and joins consecutive ones with the same size and destination. Their
 * order is preserved.
 */
export class SendBatch implements DatagramSocket {
  readonly kind: UdpKind;
  readonly port: number;
  #waiting: Addressed[] = [];
  #joined: Uint8Array | undefined;
  #isPlanned = false;
  #isClosed = false;
  readonly #onTurn = (): void => {
    this.#isPlanned = false;
    this.#flush();
  };

  constructor(private readonly socket: BoundSocket) {
    this.kind = socket.kind;
    this.port = socket.port;
  }

  send(datagram: Uint8Array, port: number, host: string): void {
    if (this.#isClosed) return;
    if (this.#waiting.push({ datagram, port, host }) === BATCH_MAX) return this.#flush();
    if (!this.#isPlanned) setImmediate(this.#onTurn);
    this.#isPlanned = true;
  }

  sendNow(datagram: Uint8Array, port: number, host: string): boolean {
    this.#flush();
    return !this.#isClosed && this.socket.sendNow(datagram, port, host);
  }

  unref(): void {
    this.socket.unref();
  }

  close(): void {
    if (this.#isClosed) return;
    this.#flush();
    this.#isClosed = true;
    this.socket.close();
  }

  #flush(): void {
    const waiting = this.#waiting;
    if (waiting.length === 0) return;
    this.#waiting = [];
    /** The datagrams before this index have been sent. */
    let sent = 0;
    for (let from = 0, to; from < waiting.length; from = to) {
      to = endOfRun(waiting, from);
      if (to - from < JOINED_MIN) continue;
      this.#sendApart(waiting.slice(sent, from));
      sent = this.#sendJoined(waiting.slice(from, to)) ? to : from;
    }
    this.#sendApart(waiting.slice(sent));
  }

  /** Sends datagrams without joining them. After a failure, the rest are sent one by one. */
  #sendApart(all: readonly Addressed[]): void {
    const sent = all.length > 1 ? this.socket.sendMany?.(all) ?? 0 : 0;
    for (const { datagram, port, host } of all.slice(sent)) this.socket.sendNow(datagram, port, host);
  }

  /**
   * Sends datagrams as one buffer. Returns false if the kernel or network card cannot split it, or if they exceed the
   * path's MTU.
   */
  #sendJoined(run: readonly Addressed[]): boolean {
    const { fd } = this.socket;
    const { datagram: { length }, port, host } = run[0]!;
    if (fd === undefined || length === 0 || !setSegmentBytes(fd, length)) return false;
    const joined = this.#joined ??= new Uint8Array(JOINED_BYTES_MAX);
    for (let at = 0; at < run.length; at++) joined.set(run[at]!.datagram, at * length);
    const isSent = this.socket.sendNow(joined.subarray(0, run.length * length), port, host);
    setSegmentBytes(fd, 0);
    return isSent;
  }
}

function endOfRun(waiting: readonly Addressed[], from: number): number {
  const { datagram: { length }, port, host } = waiting[from]!;
  const end = Math.min(waiting.length, from + Math.floor(JOINED_BYTES_MAX / length));
  let to = from + 1;
  while (
    to < end && waiting[to]!.port === port && waiting[to]!.datagram.length === length && waiting[to]!.host === host
  ) to++;
  return to;
}
