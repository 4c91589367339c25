import { Notifier } from "../../../base/mod.ts";
import { TUNNEL_WINDOW_BYTES } from "../../peer_api/mod.ts";
import { encodeMark } from "./mark.ts";

interface Chunk {
  readonly offset: number;
  readonly bytes: Uint8Array;
}

/** One of the calls that carry a tunnel: its own, or a bypass. */
export class Path {
  isClosed = false;
  isMarkDue = false;
  /** Whether an item has arrived, but must wait for earlier bytes or for the consumer. */
  isReaderWaiting = false;
  readonly changed: Notifier = new Notifier();

  sendMark(): void {
    this.isMarkDue = true;
    this.changed.notify();
  }

  close(): void {
    this.isClosed = true;
    this.changed.notify();
  }
}

/** Gives the outgoing bytes of a tunnel to one path at a time. */
export class TunnelSender {
  #path: Path;
  #unsent: Chunk[] = [];
  /** The chunks that a bypass has taken, and may yet lose. */
  #unacknowledged: Chunk[] = [];
  #offset = 0;
  readonly #taken = new Notifier();

  /** `own` is the tunnel's own call. `receivedBytes` returns the acknowledgement for a mark. */
  constructor(private readonly own: Path, private readonly receivedBytes: () => number) {
    this.#path = own;
  }

  /** Queues a chunk, and resolves when there is room for the next. */
  async send(bytes: Uint8Array): Promise<void> {
    this.#unsent.push({ offset: this.#offset, bytes });
    this.#offset += bytes.length;
    this.#path.changed.notify();
    while (this.#isFull) await this.#taken.after(this.#taken.count);
  }

  /** Continues on `path`, from the first chunk that may have been lost. */
  switchTo(path: Path): void {
    if (path === this.#path) return;
    this.#path = path;
    this.#unsent = [...this.#unacknowledged.splice(0), ...this.#unsent];
    path.changed.notify();
  }

  /** Frees the chunks that the other end has received. */
  acknowledge(receivedBytes: number): void {
    this.#unacknowledged = this.#unacknowledged.filter(({ offset, bytes }) => offset + bytes.length > receivedBytes);
    this.#taken.notify();
  }

  /** Yields the stream items of `path`, until it is closed and has nothing left to send. */
  async *itemsOf(path: Path): AsyncGenerator<Uint8Array, void, void> {
    for (let offset = 0;;) {
      const chunk = path === this.#path ? this.#unsent[0] : undefined;
      if (path.isMarkDue || (chunk !== undefined && chunk.offset !== offset)) {
        path.isMarkDue = false;
        offset = chunk?.offset ?? offset;
        yield* encodeMark({ offset, receivedBytes: this.receivedBytes() });
      } else if (chunk !== undefined) {
        this.#unsent.shift();
        if (path !== this.own) this.#unacknowledged.push(chunk);
        offset += chunk.bytes.length;
        this.#taken.notify();
        yield chunk.bytes;
      } else if (path.isClosed) return;
      else await path.changed.after(path.changed.count);
    }
  }

  get #isFull(): boolean {
    const keptBytes = this.#offset - (this.#unacknowledged[0]?.offset ?? this.#offset);
    return this.#unsent.length > 0 || keptBytes >= TUNNEL_WINDOW_BYTES;
  }
}
