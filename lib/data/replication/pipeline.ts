import { type CellError, KIB, MIB, MS, type Notifier, toCellError } from "../../base/mod.ts";
import type { Clock, CopyMessage, CopyPeer } from "./ports.ts";

/** The size from which the changes of a batch are sent as a piece. */
export const PIECE_BYTES: number = 256 * KIB;
/** The largest window. It fills a line of 1 Gbit/s and 30 ms. */
export const WINDOW_BYTES_MAX: number = 4 * MIB;
/** A follower syncs its disk for each batch, so more batches would only make a write wait longer for a slow disk. */
export const BATCHES_MAX = 3;
/** The delay that the pieces may add to the round trip. The other calls between the two agents wait behind them. */
const QUEUE_MS = 150 * MS;
/** A longer time for a piece is taken for a slow line, and not for distance. */
const ROUND_TRIP_MS_MAX = 300 * MS;

/**
 * The messages of one session that the follower has not answered yet. Their bytes are limited by a window, which grows
 * while pieces are answered quickly and shrinks while they queue. Callbacks run in the order of the calls, and none runs
 * after a message has failed.
 */
export class Pipeline {
  /** The number of messages that were sent. */
  sent = 0;
  #base = "";
  #answered = 0;
  #bytes = 0;
  #batches = 0;
  #windowBytes = PIECE_BYTES;
  #roundTripMs = ROUND_TRIP_MS_MAX;
  #failure: CellError | undefined;
  #last: Promise<void> = Promise.resolve();

  /** `changed` is notified of each answer and failure. */
  constructor(
    private readonly peer: Pick<CopyPeer, "send">,
    private readonly clock: Pick<Clock, "steadyMs">,
    private readonly changed: Notifier,
  ) {}

  get isEmpty(): boolean {
    return this.#answered === this.sent;
  }

  /** Resolves when a message may be sent. Throws the error of the first message that has failed. */
  async room(): Promise<void> {
    while (this.#failure === undefined && !this.#hasRoom) await this.changed.after(this.changed.count);
    if (this.#failure !== undefined) throw this.#failure;
  }

  /** Resolves when all messages are answered. Throws like `room`. */
  async drain(): Promise<void> {
    await this.#last;
    await this.room();
  }

  /** Numbers a message and sends it. Await `room` first. */
  send(message: CopyMessage, onAnswer: () => void): void {
    const bytes = message.changes.length;
    const sentAtMs = this.clock.steadyMs();
    const isLast = message.checksum !== "";
    const order = { number: this.sent++, base: this.#base };
    if (isLast) this.#base = message.checksum;
    // A closure over `message` would keep its bytes in memory until the answer.
    const outcome = Promise.allSettled([Promise.try(this.peer.send.bind(this.peer), message, order)]);
    this.#bytes += bytes;
    this.#enqueue(async () => {
      const [answer] = await outcome;
      if (answer.status === "rejected") throw answer.reason;
      this.#answered++;
      this.#bytes -= bytes;
      // The time of a batch's last piece includes the follower's disk sync.
      if (!isLast) this.#resize(bytes, this.clock.steadyMs() - sentAtMs);
      onAnswer();
    });
  }

  /** Ends a batch, which may have had no message. `onDurable` is called when all messages so far are answered. */
  endBatch(onDurable: () => void): void {
    this.#batches++;
    this.#enqueue(() => {
      this.#batches--;
      onDurable();
    });
  }

  get #hasRoom(): boolean {
    return this.#bytes < this.#windowBytes && this.#batches < BATCHES_MAX;
  }

  #enqueue(step: () => void | Promise<void>): void {
    this.#last = this.#last.then(async () => {
      try {
        if (this.#failure === undefined) await step();
      } catch (error) {
        this.#failure = toCellError(error);
      }
      this.changed.notify();
    });
  }

  #resize(bytes: number, tookMs: number): void {
    this.#roundTripMs = Math.min(this.#roundTripMs, tookMs);
    const growth = tookMs < this.#roundTripMs + QUEUE_MS ? bytes : -bytes / 2;
    this.#windowBytes = Math.max(PIECE_BYTES, Math.min(WINDOW_BYTES_MAX, this.#windowBytes + growth));
  }
}
