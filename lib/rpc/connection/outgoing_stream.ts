import type { Link } from "../../net/mod.ts";
import { STREAM_WINDOW_BYTES } from "../call_conventions/mod.ts";
import { type Context, keepContext } from "./async_context.ts";
import type { PushedStream } from "./pushed_stream.ts";
import type { SendWindow } from "./send_window.ts";
import { StreamPacer } from "./stream_pacer.ts";

/** The call through which an `OutgoingStream` sends its items. */
export interface OutgoingStreamOwner {
  readonly link: Link;
  /** Calls back when the link is writable again. */
  whenWritable(callback: () => void): void;
  /** Encodes and sends an item, and returns the credit that it uses. Throws if the item does not match its type. */
  sendItem(value: unknown): number;
}

/** A source of stream items, such as a sync or async generator, a ReadableStream or an array. */
export type StreamSource = AsyncIterable<unknown> | Iterable<unknown>;

/** Whether a value can be sent as a stream. Strings are excluded, although they are iterable. */
export function isStreamSource(value: unknown): value is StreamSource {
  return typeof value === "object" && value !== null && (Symbol.asyncIterator in value || Symbol.iterator in value);
}

/**
 * Sends a source's items while the receiver grants credit and the link is writable. It pulls an item only when that can
 * be sent, so a slow receiver slows the source down.
 */
export class OutgoingStream {
  private creditBytes = STREAM_WINDOW_BYTES;
  private stopped = false;
  private isWaitingForLink = false;
  private iterator: Iterator<unknown> | AsyncIterator<unknown> | undefined;
  private wake: (() => void) | undefined;
  /** The async context in which the source runs, including its cleanup. */
  private context: Context | undefined;
  private readonly pacer: StreamPacer | undefined;

  /** `window` is given for streams of HTTP or TCP data. Their items also wait for the connection's `SendWindow`. */
  constructor(private readonly owner: OutgoingStreamOwner, window?: SendWindow) {
    this.pacer = window && new StreamPacer(window, () => this.wakeUp());
  }

  /**
   * Sends all items. Resolves to true if the source has ended, and to false after `stop`. If the source or `sendItem`
   * throws, it calls the source's `return` and rejects.
   */
  async run(source: StreamSource): Promise<boolean> {
    this.context = keepContext();
    const iterator = this.iterator = Symbol.asyncIterator in source
      ? source[Symbol.asyncIterator]()
      : source[Symbol.iterator]();
    const { pacer } = this;
    if (this.stopped) this.release();
    else if (pacer === undefined && isAsyncGenerator(iterator)) return await this.runGenerator(iterator);
    while (!this.stopped) {
      if (this.creditBytes <= 0) await this.untilWoken();
      if (this.stopped) break;
      let value: unknown;
      if (!pacer?.isHolding) {
        // Await a synchronous iterator too, or one that computes would hold back other calls until its credit ran out.
        const next = await iterator.next();
        if (this.stopped) break;
        if (next.done) return true;
        value = next.value;
        pacer?.hold(value);
      }
      while (pacer?.admit() === false && !this.stopped) await this.untilWoken();
      while (!this.owner.link.writable && !this.stopped) await this.untilWritable();
      if (this.stopped) break;
      this.sendOrStop(pacer === undefined ? value : pacer.take());
    }
    return false;
  }

  /** Like `run`, without promises. `onDone` is called once, with what `run` would resolve to or reject with. */
  follow(source: PushedStream, onDone: (hasEnded: boolean, error?: unknown) => void): void {
    const { owner, pacer } = this;
    let isBusy = false;
    const finish = (hasEnded: boolean, error?: unknown): void => {
      isBusy = true;
      this.wake = undefined;
      source.cancel();
      onDone(hasEnded, error);
    };
    const send = (): void => {
      this.wake = source.onReady = send;
      if (isBusy) return;
      isBusy = true;
      try {
        while (!this.stopped && this.hasItem(source) && this.creditBytes > 0 && owner.link.writable) {
          if (pacer?.isHolding === false) pacer.hold(source.take());
          if (pacer?.admit() === false) break;
          this.creditBytes -= owner.sendItem((pacer ?? source).take());
        }
      } catch (error) {
        return finish(false, error);
      }
      if (this.stopped) return finish(false);
      if (!this.hasItem(source) && source.isOver) return finish(true, source.error);
      isBusy = false;
      if (!this.hasItem(source) || this.creditBytes <= 0 || owner.link.writable || this.isWaitingForLink) return;
      this.isWaitingForLink = true;
      owner.whenWritable(() => {
        this.isWaitingForLink = false;
        send();
      });
    };
    send();
  }

  /** Adds credit from the receiver. */
  grant(bytes: number): void {
    this.creditBytes += bytes;
    if (this.creditBytes > 0) this.wakeUp();
  }

  /** Sends nothing any more and lets the source clean up, now or when the item that it works on is done. */
  stop(): void {
    if (this.stopped) return;
    this.stopped = true;
    this.wakeUp();
    this.release();
  }

  /**
   * Like `run`, with 6 to 11 % less CPU time for a small item: the runtime steps a generator faster in `for await` than by `next`.
   * The promise is settled inside the loop, because leaving `for await` waits for the generator's cleanup.
   */
  private runGenerator(generator: AsyncGenerator<unknown>): Promise<boolean> {
    const { promise, resolve, reject } = Promise.withResolvers<boolean>();
    const sendAll = async (): Promise<void> => {
      for await (const value of generator) {
        while (!this.owner.link.writable && !this.stopped) await this.untilWritable();
        try {
          if (!this.stopped) this.sendOrStop(value);
        } catch (error) {
          return reject(error);
        }
        if (this.creditBytes <= 0 && !this.stopped) await this.untilWoken();
        if (this.stopped) return resolve(false);
      }
      resolve(!this.stopped);
    };
    sendAll().catch(reject);
    return promise;
  }

  private sendOrStop(item: unknown): void {
    try {
      this.creditBytes -= this.owner.sendItem(item);
      this.owner.link.afterItem?.();
    } catch (error) {
      this.stop();
      throw error;
    }
  }

  private hasItem(source: PushedStream): boolean {
    return !source.isEmpty || this.pacer?.isHolding === true;
  }

  /** Lets the source clean up. Errors are ignored, because the call already has its outcome. */
  private release(): void {
    const { iterator, context } = this;
    void context?.(() => Promise.try(() => iterator?.return?.())).catch(() => {});
  }

  private untilWoken(): Promise<void> {
    return new Promise((resolve) => this.wake = resolve);
  }

  private untilWritable(): Promise<void> {
    return new Promise((resolve) => {
      this.wake = resolve;
      this.owner.whenWritable(resolve);
    });
  }

  private wakeUp(): void {
    const { wake } = this;
    this.wake = undefined;
    wake?.();
  }
}

/**
 * Whether an iterator is a native async generator. Only those are run with `for await`, because other iterators may not
 * tolerate a second `return` after that of `stop`.
 */
function isAsyncGenerator(iterator: object): iterator is AsyncGenerator<unknown> {
  return Symbol.toStringTag in iterator && iterator[Symbol.toStringTag] === "AsyncGenerator";
}
