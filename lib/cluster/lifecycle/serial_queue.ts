import { KeyedMutex } from "../../base/mod.ts";

/**
 * Runs operations one at a time. Once the queue is closed, the running operation is asked to stop and no other starts.
 */
export class SerialQueue {
  readonly #mutex = new KeyedMutex();
  #closing = new AbortController();
  #isOver = false;

  /** A signal that is aborted when the queue is closed. The running operation should then stop as soon as it can. */
  get closing(): AbortSignal {
    return this.#closing.signal;
  }

  /** Runs `change` after all earlier operations. Throws the closing reason if the queue is closed by then. */
  run<T>(change: () => Promise<T>): Promise<T> {
    return this.#mutex.run("change", () => {
      this.closing.throwIfAborted();
      return change();
    });
  }

  /** Closes the queue with `reason`, and runs `last` once the running operation has finished. */
  close(reason: Error, last: () => Promise<void>): Promise<void> {
    this.#closing.abort(reason);
    return this.#mutex.run("change", last);
  }

  /** Like `close`, but the queue cannot be reopened. */
  end(reason: Error, last: () => Promise<void>): Promise<void> {
    this.#isOver = true;
    return this.close(reason, last);
  }

  /** Reopens a closed queue. Returns false after `end`. */
  reopen(): boolean {
    if (!this.#isOver) this.#closing = new AbortController();
    return !this.#isOver;
  }
}
