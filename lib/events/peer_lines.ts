import { MIB, Notifier, toCellError } from "../base/mod.ts";
import type { EventLink } from "../cluster/mod.ts";
import { outsideCalls } from "../rpc/mod.ts";
import type { EventCore, LineReply, LineRequest } from "./core/mod.ts";
import { type Form, REPLIES, REQUESTS } from "./peer_forms.ts";

/** One piece of a line ends after this many messages, or bytes of events. */
const PIECE_MESSAGES_MAX = 256;
const PIECE_BYTES_MAX = 1 * MIB;
/** A line ends when the other node leaves this many messages unread. */
const UNREAD_MAX = 100_000;

/** This node's half of a line. */
class LineEnd<Message extends LineRequest | LineReply> {
  readonly ending = new AbortController();
  readonly #unsent: Message[] = [];
  readonly #added = new Notifier();

  constructor(private readonly form: Form<Message[]>) {}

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
      if (messages.length > 0) yield this.form.encode(messages);
      else await this.#added.after(this.#added.count, signal);
    }
  }
}

/** The surroundings of the lines. */
export interface PeerLinesOptions {
  link(): EventLink | undefined;
  /** Tells the core something, and has it act. */
  tell(news: (core: EventCore) => void): void;
  log(line: string): void;
}

/** Carries the core's lines as calls between agents, with a stream in each direction. */
export class PeerLines {
  /** By node. */
  readonly #dialed = new Map<string, LineEnd<LineRequest>>();
  readonly #accepted = new Map<string, LineEnd<LineReply>>();

  constructor(private readonly options: PeerLinesOptions) {}

  dial(node: string): void {
    const end = new LineEnd(REQUESTS);
    this.#dialed.set(node, end);
    void outsideCalls(() => this.#hear(node, end));
  }

  hangUp(node: string): void {
    this.#dialed.get(node)?.ending.abort();
    this.#dialed.delete(node);
  }

  request(node: string, request: LineRequest): void {
    this.#dialed.get(node)?.send(request);
  }

  reply(node: string, reply: LineReply): void {
    this.#accepted.get(node)?.send(reply);
  }

  /** Answers the line that another node opens. Its earlier one ends. */
  async *accept(node: string, requests: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, void> {
    const end = new LineEnd(REPLIES);
    this.#accepted.get(node)?.ending.abort();
    this.#accepted.set(node, end);
    this.options.tell((core) => core.onLineOpened(node));
    void this.#read(requests, REQUESTS, end, (core, request) => core.onRequest(node, request));
    try {
      yield* end.pieces();
    } finally {
      end.ending.abort();
      if (this.#accepted.get(node) === end) {
        this.#accepted.delete(node);
        this.options.tell((core) => core.onLineClosed(node));
      }
    }
  }

  close(): void {
    for (const end of [...this.#dialed.values(), ...this.#accepted.values()]) end.ending.abort();
    this.#dialed.clear();
  }

  async #hear(node: string, end: LineEnd<LineRequest>): Promise<void> {
    const link = this.options.link();
    const replies = link?.line(node, end.pieces(), end.ending.signal) ?? [];
    await this.#read(replies, REPLIES, end, (core, reply) => core.onReply(node, reply));
    if (this.#dialed.get(node) !== end) return;
    this.#dialed.delete(node);
    this.options.tell((core) => core.onLineLost(node));
  }

  /** Gives the messages of a line to the core until the line ends. */
  async #read<Message>(
    pieces: AsyncIterable<Uint8Array> | Uint8Array[],
    form: Form<Message[]>,
    { ending }: { readonly ending: AbortController },
    hear: (core: EventCore, message: Message) => void,
  ): Promise<void> {
    try {
      for await (const piece of pieces) {
        if (ending.signal.aborted) break;
        const messages = form.decode(piece);
        this.options.tell((core) => messages.forEach((message) => hear(core, message)));
      }
    } catch (thrown) {
      // The cluster logs lost nodes, and the core sends the line's events again.
      const { code, message } = toCellError(thrown);
      if (code !== "UNAVAILABLE" && code !== "CANCELLED") this.options.log(`warn: a line of events ended: ${message}`);
    }
    ending.abort();
  }
}
