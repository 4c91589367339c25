import { CellError } from "../../base/mod.ts";
import type { Link } from "../../net/mod.ts";
import { HEADER_BYTES } from "../../net/wire/mod.ts";
import { STREAM_WINDOW_BYTES } from "../call_conventions/mod.ts";
import { GrowingWindow } from "./growing_window.ts";

/**
 * A stream's receiver returns flow control credit in portions of this size, so that small items do not each cost a
 * credit frame. With larger portions, a relay on a high-latency path would run out of credit and delay all its calls.
 */
const CREDIT_PORTION_BYTES = STREAM_WINDOW_BYTES / 4;

const END: IteratorReturnResult<undefined> = { value: undefined, done: true };

/**
 * Returns the flow control credit that an item uses. The header counts too, so that the number of empty items is
 * bounded.
 */
export function itemCost(payloadBytes: number): number {
  return HEADER_BYTES + payloadBytes;
}

/** The callbacks through which an `IncomingStream` reports its consumer's progress. */
export interface IncomingStreamOwner {
  /** The consumer has capacity for `bytes` more. */
  grantCredit(bytes: number): void;
  /** The consumer wants no further items; the stream has ended for it. Not called after `end` or `fail`. */
  onReturn(): void;
}

interface Consumer {
  resolve(result: IteratorResult<unknown, void>): void;
  reject(error: unknown): void;
}

/**
 * The incoming items of one direction of a call, as an async generator. It buffers at most its window plus one item;
 * the sender must then wait for the consumer.
 */
export class IncomingStream implements AsyncGenerator<unknown, void, void> {
  private items: unknown[] = [];
  private costs: number[] = [];
  private head = 0;
  /** The sender's remaining credit. */
  private creditBytes = STREAM_WINDOW_BYTES;
  private consumedBytes = 0;
  /** The credit that the next grant adds to the consumed bytes. */
  private extraBytes = 0;
  private consumers: Consumer[] = [];
  private over = false;
  private error: CellError | undefined;
  private readonly growing: GrowingWindow | undefined;

  constructor(private readonly owner: IncomingStreamOwner, link?: Pick<Link, "hasGrowingWindows">) {
    this.growing = link?.hasGrowingWindows ? new GrowingWindow() : undefined;
  }

  /** Whether no item can come any more. */
  get isOver(): boolean {
    return this.over;
  }

  /** Enlarges the window beyond `STREAM_WINDOW_BYTES`, from the next grant on. Call it at most once. */
  widen(windowBytes: number): void {
    this.extraBytes = Math.max(0, windowBytes - STREAM_WINDOW_BYTES);
  }

  /** An item arrived. Throws INVALID_ARGUMENT when the sender had no credit left for it. */
  push(value: unknown, payloadBytes: number): void {
    if (this.over) return;
    if (this.creditBytes <= 0) {
      throw new CellError("INVALID_ARGUMENT", "a stream item was sent without credit for it");
    }
    const cost = itemCost(payloadBytes);
    this.creditBytes -= cost;
    const consumer = this.consumers.shift();
    if (consumer === undefined) {
      this.items.push(value);
      this.costs.push(cost);
    } else {
      this.consumed(cost);
      consumer.resolve({ value, done: false });
    }
  }

  /** No further items come; the ones that wait are still delivered. */
  end(): void {
    if (this.over) return;
    this.over = true;
    for (const consumer of this.consumers.splice(0)) consumer.resolve(END);
  }

  /** The stream broke: after the items that wait, the consumer gets `error`. */
  fail(error: CellError): void {
    if (this.over) return;
    this.over = true;
    const [first, ...others] = this.consumers.splice(0);
    if (first === undefined) this.error = error;
    else first.reject(error);
    for (const consumer of others) consumer.resolve(END);
  }

  next(): Promise<IteratorResult<unknown, void>> {
    if (this.head < this.items.length) {
      const value = this.items[this.head];
      this.items[this.head] = undefined;
      this.consumed(this.costs[this.head]!);
      if (++this.head === this.items.length) this.forgetItems();
      return Promise.resolve({ value, done: false });
    }
    const { error } = this;
    if (error !== undefined) {
      this.error = undefined;
      return Promise.reject(error);
    }
    if (this.over) return Promise.resolve(END);
    return new Promise((resolve, reject) => this.consumers.push({ resolve, reject }));
  }

  return(): Promise<IteratorResult<unknown, void>> {
    this.forgetItems();
    this.error = undefined;
    if (!this.over) {
      this.end();
      this.owner.onReturn();
    }
    return Promise.resolve(END);
  }

  async throw(error: unknown): Promise<IteratorResult<unknown, void>> {
    await this.return();
    throw error;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.return();
  }

  private consumed(cost: number): void {
    this.consumedBytes += cost;
    if (this.over || this.consumedBytes < CREDIT_PORTION_BYTES) return;
    const granted = this.consumedBytes + this.extraBytes + (this.growing?.onConsumed(this.consumedBytes) ?? 0);
    this.consumedBytes = this.extraBytes = 0;
    this.creditBytes += granted;
    this.owner.grantCredit(granted);
  }

  private forgetItems(): void {
    this.items = [];
    this.costs = [];
    this.head = 0;
  }
}
