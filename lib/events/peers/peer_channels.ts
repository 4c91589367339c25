import { MIB, Notifier, toCellError } from "../../base/mod.ts";
import type { EventTransport } from "../../cluster/mod.ts";
import { outsideCalls } from "../../rpc/mod.ts";
import type { ChannelReply, ChannelRequest, EventCore } from "../core/mod.ts";
import { type MessageCodec, REPLIES, REQUESTS } from "./message_codecs.ts";

/** The limits of one batch on a channel: the number of messages, and the bytes of event payloads. */
const PIECE_MESSAGES_MAX = 256;
const PIECE_BYTES_MAX = 1 * MIB;
/** A channel ends when the other node leaves this many messages unread. */
const UNREAD_MAX = 100_000;

/** This node's half of a channel. */
class ChannelEnd<Message extends ChannelRequest | ChannelReply> {
  readonly ending = new AbortController();
  readonly #unsent: Message[] = [];
  readonly #added = new Notifier();

  constructor(private readonly codec: MessageCodec<Message[]>) {}

  send(message: Message): void {
    if (this.#unsent.push(message) > UNREAD_MAX) this.ending.abort();
    this.#added.notify();
  }

  async *pieces(): AsyncGenerator<Uint8Array, void, void> {
    const { signal } = this.ending;
    while (!signal.aborted) {
      let bytes = 0;
      const last = this.#unsent.findIndex((one, index) =>
        (bytes += one.kind === "deliver" ? one.payload.length : 0) >= PIECE_BYTES_MAX ||
        index + 1 === PIECE_MESSAGES_MAX
      );
      const messages = this.#unsent.splice(0, last === -1 ? Infinity : last + 1);
      if (messages.length > 0) yield this.codec.encode(messages);
      else await this.#added.after(this.#added.count, signal);
    }
  }
}

/** The dependencies of `PeerChannels`. */
export interface PeerChannelsOptions {
  link(): EventTransport | undefined;
  /** Runs `action` on the `EventCore`, and then schedules its `advance`. */
  tell(action: (core: EventCore) => void): void;
  log(line: string): void;
}

/** Carries the core's channels as calls between agents, with a stream in each direction. */
export class PeerChannels {
  /** The channels that this node has opened, by node. */
  readonly #dialed = new Map<string, ChannelEnd<ChannelRequest>>();
  readonly #accepted = new Map<string, ChannelEnd<ChannelReply>>();

  constructor(private readonly options: PeerChannelsOptions) {}

  dial(node: string): void {
    const end = new ChannelEnd(REQUESTS);
    this.#dialed.set(node, end);
    void outsideCalls(() => this.#hear(node, end));
  }

  hangUp(node: string): void {
    this.#dialed.get(node)?.ending.abort();
    this.#dialed.delete(node);
  }

  request(node: string, request: ChannelRequest): void {
    this.#dialed.get(node)?.send(request);
  }

  reply(node: string, reply: ChannelReply): void {
    this.#accepted.get(node)?.send(reply);
  }

  /** Accepts a channel from another node, and closes that node's earlier channel. */
  async *accept(node: string, requests: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, void> {
    const end = new ChannelEnd(REPLIES);
    this.#accepted.get(node)?.ending.abort();
    this.#accepted.set(node, end);
    this.options.tell((core) => core.onChannelOpened(node));
    void this.#read(requests, REQUESTS, end, (core, request) => core.onRequest(node, request));
    try {
      yield* end.pieces();
    } finally {
      end.ending.abort();
      if (this.#accepted.get(node) === end) {
        this.#accepted.delete(node);
        this.options.tell((core) => core.onChannelClosed(node));
      }
    }
  }

  close(): void {
    for (const end of [...this.#dialed.values(), ...this.#accepted.values()]) end.ending.abort();
    this.#dialed.clear();
  }

  async #hear(node: string, end: ChannelEnd<ChannelRequest>): Promise<void> {
    const link = this.options.link();
    const replies = link?.openChannel(node, end.pieces(), end.ending.signal) ?? [];
    await this.#read(replies, REPLIES, end, (core, reply) => core.onReply(node, reply));
    if (this.#dialed.get(node) !== end) return;
    this.#dialed.delete(node);
    this.options.tell((core) => core.onChannelLost(node));
  }

  /** Gives the messages of a channel to the core until the channel ends. */
  async #read<Message>(
    pieces: AsyncIterable<Uint8Array> | Uint8Array[],
    codec: MessageCodec<Message[]>,
    { ending }: { readonly ending: AbortController },
    hear: (core: EventCore, message: Message) => void,
  ): Promise<void> {
    try {
      for await (const piece of pieces) {
        if (ending.signal.aborted) break;
        const messages = codec.decode(piece);
        this.options.tell((core) => messages.forEach((message) => hear(core, message)));
      }
    } catch (thrown) {
      // A lost channel needs no warning: the cluster module logs lost nodes, and the core resends the events.
      const { code, message } = toCellError(thrown);
      if (code !== "UNAVAILABLE" && code !== "CANCELLED") {
        this.options.log(`warn: an event channel to another node closed: ${message}`);
      }
    }
    ending.abort();
  }
}
