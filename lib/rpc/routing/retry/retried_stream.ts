import type { CellError } from "../../../base/mod.ts";

/** A stream that has begun, with its first result. */
interface Beginning {
  readonly items: AsyncGenerator<unknown, void, void>;
  readonly first: IteratorResult<unknown, void>;
}

/** Asks `items` for its first item; the call may be made again until that has arrived. */
type Begin = (items: AsyncGenerator<unknown, void, void>) => Promise<Beginning>;

/** How the attempts of one stream are made. */
export interface StreamAttempts {
  /** Starts the first attempt on an existing connection; undefined if the call needs the slow path. */
  atOnce(): AsyncGenerator<unknown, void, void> | undefined;
  /** Makes attempts until one succeeds, and calls `begin` with the stream of each. `error` is that of the attempt `atOnce`. */
  retried(begin: Begin, error: CellError | undefined): Promise<Beginning>;
}

/**
 * A stream that is retried until its first item arrives, but never afterwards, because delivered items cannot be taken
 * back. Once it has begun, `next` adds no overhead to the underlying stream.
 */
export class RetriedStream implements AsyncGenerator<unknown, void, void> {
  /** Whether the consumer has called `return` or the call has failed, so that no further attempt is made. */
  isOver = false;
  /** The stream of the attempt that succeeded. */
  #items: AsyncGenerator<unknown, void, void> | undefined;
  /** The stream of the attempt that was made last. */
  #attempt: AsyncGenerator<unknown, void, void> | undefined;
  #first: Promise<IteratorResult<unknown, void>> | undefined;

  constructor(private readonly attempts: StreamAttempts) {}

  next(): Promise<IteratorResult<unknown, void>> {
    if (this.#items !== undefined) return this.#items.next();
    if (this.isOver) return Promise.resolve(done());
    if (this.#first !== undefined) return this.#first.then(() => this.next());
    const items = this.#attempt = this.attempts.atOnce();
    return this.#first = items === undefined ? this.#retry(undefined) : items.next().then(
      (first) => {
        this.#items = items;
        return first;
      },
      (error: CellError) => this.#retry(error),
    );
  }

  async return(): Promise<IteratorResult<unknown, void>> {
    this.isOver = true;
    await this.#attempt?.return();
    return done();
  }

  async throw(error: unknown): Promise<IteratorResult<unknown, void>> {
    await this.return();
    throw error;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.return();
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  async #retry(failure: CellError | undefined): Promise<IteratorResult<unknown, void>> {
    try {
      const { items, first } = await this.attempts.retried((items) => this.#begin(items), failure);
      this.#items = items;
      return first;
    } catch (error) {
      // A consumer that has already called `return` does not get the error.
      if (this.isOver) return done();
      this.isOver = true;
      throw error;
    }
  }

  async #begin(items: AsyncGenerator<unknown, void, void>): Promise<Beginning> {
    this.#attempt = items;
    if (this.isOver) await items.return();
    return { items, first: await items.next() };
  }
}

function done(): IteratorResult<unknown, void> {
  return { done: true, value: undefined };
}
