import { type CellError, KIB } from "../../base/mod.ts";

/** A stream is full when this many bytes wait in it. */
const QUEUED_BYTES_MAX = 128 * KIB;
/** The size that each item counts in addition to its bytes, so that empty items also fill a stream. */
const ITEM_OVERHEAD_BYTES = 64;

/**
 * A result stream into which the source pushes items. Unlike a generator, it needs no promise per item, sends its last
 * item and its end in one write, and notifies its source of a cancellation immediately.
 */
export class PushedStream<T = unknown> {
  /** Set by the source: called when the reader cancels before the end. */
  onCancel: (() => void) | undefined = undefined;
  /** Set by the source: called when a full stream has become empty. */
  onDrain: (() => void) | undefined = undefined;
  /** Set by the reader: called when there is an item to take, or the stream has ended. */
  onReady: (() => void) | undefined = undefined;
  /** No further item is accepted: the source has ended the stream, or the reader has left. */
  isOver = false;
  /** The error with which the stream ends after its items, if any. */
  error: CellError | undefined = undefined;

  #items: T[] = [];
  #queuedBytes = 0;

  /** Whether the source should stop pushing until `onDrain`. */
  get isFull(): boolean {
    return this.#queuedBytes >= QUEUED_BYTES_MAX;
  }

  /** Whether no item waits. */
  get isEmpty(): boolean {
    return this.#items.length === 0;
  }

  /** Adds an item of about `bytes` bytes. The reader is notified at the next `flush` or `end`. */
  push(item: T, bytes: number): void {
    if (this.isOver) return;
    this.#items.push(item);
    this.#queuedBytes += bytes + ITEM_OVERHEAD_BYTES;
  }

  /** Tells the reader of the items that wait. */
  flush(): void {
    if (!this.isEmpty) this.onReady?.();
  }

  /** Ends the stream after the items that wait, with `error` if there is one. */
  end(error?: CellError): void {
    if (this.isOver) return;
    this.isOver = true;
    this.error = error;
    this.onReady?.();
  }

  /** Resolves when the stream is not full, or the reader has left. Overwrites the `onDrain` callback while it waits. */
  async drained(): Promise<void> {
    if (this.isFull) await new Promise<void>((resolve) => this.onDrain = resolve);
  }

  /** For the reader: the oldest item that waits. */
  take(): T | undefined {
    const item = this.#items.shift();
    if (this.isEmpty) this.#emptied();
    return item;
  }

  /** For the reader: drops the items that wait, and stops the source. */
  cancel(): void {
    const wasOver = this.isOver;
    this.isOver = true;
    this.onReady = undefined;
    if (!this.isEmpty) this.#items = [];
    if (!wasOver) this.onCancel?.();
    this.#emptied();
  }

  #emptied(): void {
    const wasFull = this.isFull;
    this.#queuedBytes = 0;
    if (wasFull) this.onDrain?.();
  }
}
