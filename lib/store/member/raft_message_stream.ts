import { MIB } from "../../base/mod.ts";
import { outsideCalls, type RpcClient } from "../../rpc/mod.ts";
import { encodeMessage, type Message } from "../../raft/mod.ts";

/** The maximum number and size of messages queued for one member. Further messages are dropped. */
const WAITING_MAX = 1_024;
const WAITING_BYTES_MAX = 16 * MIB;
/** The maximum size of one batch of messages, well below the frame limit of 16 MiB. */
const BATCH_BYTES_MAX = 8 * MIB;

type Batch = IteratorResult<Uint8Array[], undefined>;

const END: Batch = { done: true, value: undefined };

/**
 * Streams Raft messages to one member, in a single call that lasts as long as the connection. One call per message
 * would wake the sender for each RPC response, in addition to Raft's own answers. Messages queued while the link is
 * busy are batched.
 */
export class RaftMessageStream implements AsyncIterator<Uint8Array[], undefined> {
  #waiting: Uint8Array[] = [];
  #waitingBytes = 0;
  #asked: ((batch: Batch) => void) | undefined;
  #isOpen = false;
  #hasEnded = false;

  constructor(private readonly client: RpcClient) {}

  send(messages: readonly Message[]): void {
    if (this.#hasEnded) return;
    for (const message of messages) this.#add(message);
    if (!this.#isOpen) void this.#open();
    this.#answer(this.#asked);
  }

  /** Ends the stream gracefully. */
  end(): void {
    this.#hasEnded = true;
    void this.return();
  }

  next(): Promise<Batch> {
    return new Promise((resolve) => this.#answer(resolve));
  }

  return(): Promise<Batch> {
    this.#asked?.(END);
    this.#asked = undefined;
    return Promise.resolve(END);
  }

  /** Opens the streaming call. If the member refuses it, as while starting, the next message tries again. */
  async #open(): Promise<void> {
    this.#isOpen = true;
    try {
      await outsideCalls(() => this.client.call("deliver", [{ [Symbol.asyncIterator]: () => this }]));
    } catch {
      // Ignore the failed call. Raft tolerates the loss of the messages that it carried.
    }
    this.#isOpen = false;
  }

  /** Encodes and queues a message, or drops it unencoded if the queue is full. */
  #add(message: Message): void {
    if (this.#waiting.length >= WAITING_MAX || this.#waitingBytes >= WAITING_BYTES_MAX) return;
    const encoded = encodeMessage(message);
    this.#waiting.push(encoded);
    this.#waitingBytes += encoded.length;
  }

  #answer(asked: ((batch: Batch) => void) | undefined): void {
    this.#asked = undefined;
    if (this.#hasEnded) asked?.(END);
    else if (this.#waiting.length === 0) this.#asked = asked;
    else asked?.({ done: false, value: this.#takeBatch() });
  }

  #takeBatch(): Uint8Array[] {
    let count = 0;
    let bytes = 0;
    for (; count < this.#waiting.length; count++) {
      const { length } = this.#waiting[count]!;
      if (count > 0 && bytes + length > BATCH_BYTES_MAX) break;
      bytes += length;
    }
    this.#waitingBytes -= bytes;
    return this.#waiting.splice(0, count);
  }
}
