import { Notifier } from "../../../base/mod.ts";
import { decodeMark, type Mark } from "./mark.ts";
import type { Path } from "./tunnel_sender.ts";

/** Merges the incoming bytes of a tunnel's paths. It holds one chunk, so a slow consumer slows all paths down. */
export class TunnelReceiver {
  receivedBytes = 0;
  #chunk: Uint8Array | undefined;
  readonly #changed = new Notifier();

  /** Reads the items of one path until they end or `path` is closed. `onItem` gets the mark, if an item is one. */
  async read(
    items: AsyncIterable<Uint8Array>,
    path: Pick<Path, "isClosed" | "isReaderWaiting">,
    onItem: (mark?: Mark) => void,
  ): Promise<void> {
    let offset = 0;
    let isMarkNext = false;
    for await (const item of items) {
      const mark: Mark | undefined = isMarkNext ? decodeMark(item) : undefined;
      isMarkNext = item.length === 0;
      if (mark !== undefined) offset = mark.offset;
      else if (!isMarkNext) {
        // A new bypass may overtake the last bytes of the tunnel's own call.
        while (!path.isClosed && (this.#chunk !== undefined || offset > this.receivedBytes)) {
          path.isReaderWaiting = true;
          await this.#changed.after(this.#changed.count);
          path.isReaderWaiting = false;
        }
        if (!path.isClosed) this.#accept(item.subarray(this.receivedBytes - offset));
        offset += item.length;
      }
      if (path.isClosed) return;
      onItem(mark);
    }
  }

  /** Releases a `read` that waits although its path was closed. */
  onPathClosed(): void {
    this.#changed.notify();
  }

  /** Yields the bytes in order, and then ends as `reading` does: the `read` of the tunnel's own call. */
  async *chunks(reading: Promise<void>): AsyncGenerator<Uint8Array, void, void> {
    let isOver = false;
    void Promise.allSettled([reading]).then(() => {
      isOver = true;
      this.#changed.notify();
    });
    for (;;) {
      const chunk = this.#chunk;
      if (chunk !== undefined) {
        this.#chunk = undefined;
        this.#changed.notify();
        yield chunk;
      } else if (isOver) return await reading;
      else await this.#changed.after(this.#changed.count);
    }
  }

  #accept(bytes: Uint8Array): void {
    if (bytes.length === 0) return;
    this.#chunk = bytes;
    this.receivedBytes += bytes.length;
    this.#changed.notify();
  }
}
