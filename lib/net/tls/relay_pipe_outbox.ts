import { KIB } from "../../base/mod.ts";

/**
 * The buffer size of each direction of a pipe, which one write may exceed. It is also the maximum size of a chunk: a
 * part of an HTTP body fits with its headers. Each chunk costs every relaying agent a wake-up and a write.
 */
export const PIPE_BYTES = 112 * KIB;

/** Cuts bytes into pieces of at most PIPE_BYTES. */
export function* piecesOf(bytes: Uint8Array): Generator<Uint8Array> {
  for (let start = 0; start < bytes.length; start += PIPE_BYTES) yield bytes.subarray(start, start + PIPE_BYTES);
}

/** Adapts a stream that pushes bytes to an async iterator. It holds one write until the consumer has taken it. */
export class PipeOutbox {
  private bytes: Uint8Array | undefined;
  private onTaken: (() => void) | undefined;
  private wake: () => void = () => {};
  private ended = false;

  /** Stores `bytes`, and calls `onTaken` once they are consumed. Do not call `put` again before that. */
  put(bytes: Uint8Array, onTaken: () => void): void {
    // After the end there is no consumer, so drop the bytes.
    if (this.ended) return onTaken();
    this.bytes = bytes;
    this.onTaken = onTaken;
    this.wake();
  }

  /** Ends the input. Bytes already stored are still yielded. */
  end(): void {
    this.ended = true;
    this.wake();
  }

  /** Yields the written bytes in chunks. Call it only once. */
  async *chunks(): AsyncGenerator<Uint8Array> {
    try {
      while (true) {
        const { bytes } = this;
        if (bytes !== undefined) {
          this.bytes = undefined;
          yield* piecesOf(bytes);
          this.taken();
        } else if (this.ended) return;
        else await new Promise<void>((resolve) => this.wake = resolve);
      }
    } finally {
      this.ended = true;
      this.bytes = undefined;
      this.taken();
    }
  }

  private taken(): void {
    const { onTaken } = this;
    this.onTaken = undefined;
    onTaken?.();
  }
}
