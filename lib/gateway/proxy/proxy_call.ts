import { certainlyNotStarted, type Code, toCellError } from "../../base/mod.ts";
import type { RemoteCallOptions, RemoteService } from "../../rpc/routing/mod.ts";

/**
 * The maximum number of attempts of a proxied call. While a release is replaced, several instances in a row may be
 * draining.
 */
const ATTEMPTS_MAX = 5;

/** The stream parameter of a call. */
export interface ClientStream {
  /** Whether `items` can start again from the beginning. */
  readonly canReplay: boolean;
  items(): AsyncIterable<unknown>;
}

/** One call of a proxy method. `onEnd` runs once, with the code and message of the error if the call has failed. */
export class ProxyCall<Item> {
  /** Whether `finish` was called, so that the response is complete. */
  isFinished = false;
  #items: AsyncGenerator<unknown, void, void> | undefined;
  #isOver = false;

  constructor(
    private readonly client: RemoteService,
    private readonly method: string,
    private readonly options: RemoteCallOptions,
    private readonly onEnd: (code: Code | undefined, message?: string) => void,
  ) {}

  /** Makes the call, and resolves to its first item. */
  begin(args: readonly unknown[]): Promise<Item | undefined> {
    this.#items = this.client.stream(this.method, args, this.options);
    return this.next();
  }

  /**
   * Like `begin`, with a stream parameter. It retries by itself, since the RPC client does not retry a call whose
   * stream it has read.
   */
  async beginWith(head: unknown, stream: ClientStream): Promise<Item | undefined> {
    for (let attempt = 1;; attempt++) {
      let wasRead = false;
      const items = { [Symbol.asyncIterator]: () => (wasRead = true, stream.items()[Symbol.asyncIterator]()) };
      this.#items = this.client.stream(this.method, [head, items], this.options);
      try {
        return this.#onResult(await this.#items.next());
      } catch (thrown) {
        const mayRepeat = wasRead && stream.canReplay && attempt < ATTEMPTS_MAX && !this.#isOver;
        const error = toCellError(thrown);
        // Each attempt with a head that the service refuses would count as one more error of its release.
        if (!mayRepeat || !certainlyNotStarted(error) || error.code === "INVALID_ARGUMENT") this.#onError(thrown);
      }
    }
  }

  /** The next item; undefined after the last. Throws a CellError. */
  next(): Promise<Item | undefined> {
    return this.#items!.next().then(this.#onResult, this.#onError);
  }

  /**
   * Waits for the end of a call whose response is complete. Cancelling would hide its outcome from the instance's
   * metrics.
   */
  finish(): void {
    this.isFinished = true;
    this.next().then(() => this.cancel(), () => {
      // Ignore the error: the RPC call ends with one whenever the HTTP status is 500 or more.
    });
  }

  /** Cancels the call unless it is over. */
  cancel(): void {
    if (this.#isOver) return;
    this.#end("CANCELLED");
    void this.#items?.return();
  }

  readonly #onResult = ({ done, value }: IteratorResult<unknown, void>): Item | undefined => {
    if (done) this.#end(undefined);
    return value as Item | undefined;
  };

  readonly #onError = (thrown: unknown): never => {
    const error = toCellError(thrown);
    this.#end(error.code, error.message);
    throw error;
  };

  #end(code: Code | undefined, message?: string): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.onEnd(code, message);
  }
}
