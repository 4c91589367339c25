import { answerWithin, CellError, KIB } from "../../base/mod.ts";
import type { ClientWaits } from "./client_waits.ts";

/** The maximum size of one body item. Larger items would delay the other calls on their connection. */
const ITEM_BYTES_MAX = 64 * KIB;
/**
 * How much of the start of an upload is buffered for a retry on another instance. An instance that refuses a call
 * grants no flow-control credit, so less than this has been sent to it.
 */
const REPLAY_BYTES_MAX = 512 * KIB;

/**
 * Streams a request body to a service in chunks. It buffers the first chunks, so that the request can be retried on
 * another instance.
 */
export class RequestUpload {
  /** Why the body is incomplete: its client has left or fallen silent. */
  failure: CellError | undefined;
  /** Whether the body has been read to its end. */
  isComplete = false;
  readonly #reader: ReadableStreamDefaultReader<Uint8Array>;
  /**
   * The reads of the request body so far, kept for a retry; undefined once too much has been sent. The last read may
   * still be pending from an abandoned attempt.
   */
  #reads: Promise<Uint8Array | undefined>[] | undefined = [];

  constructor(
    body: ReadableStream<Uint8Array>,
    private readonly silenceMsMax: number,
    private readonly waits: ClientWaits,
  ) {
    this.#reader = body.getReader() as ReadableStreamDefaultReader<Uint8Array>;
  }

  /**
   * Whether everything read from the body is still buffered, so that `items` can start again at the first byte for a
   * retry.
   */
  get canReplay(): boolean {
    return this.#reads !== undefined;
  }

  async *items(): AsyncGenerator<Uint8Array, void, void> {
    for (let index = 0, sentBytes = 0;; index++) {
      const reads = this.#reads;
      const chunk = await (reads === undefined ? this.#read(0) : reads[index] ??= this.#read(sentBytes));
      if (chunk === undefined) return;
      for (let at = 0; at < chunk.length; at += ITEM_BYTES_MAX) {
        const item = chunk.subarray(at, at + ITEM_BYTES_MAX);
        yield item;
        sentBytes += item.length;
      }
      if (sentBytes > REPLAY_BYTES_MAX && index + 1 === reads?.length) this.#reads = undefined;
    }
  }

  /** Reads and drops the rest of the body, for at most `timeoutMs`. Never throws. */
  async discard(timeoutMs: number): Promise<void> {
    let isOver = false;
    const read = async (): Promise<void> => {
      while (!isOver && !this.isComplete) this.isComplete = (await this.#reader.read()).done;
    };
    await answerWithin(read().catch(() => undefined), timeoutMs);
    isOver = true;
  }

  async #read(heldBytes: number): Promise<Uint8Array | undefined> {
    const reading = this.waits.during(this.#reader.read(), heldBytes);
    const result = await answerWithin(reading.catch(() => undefined), this.silenceMsMax);
    this.isComplete ||= result?.done === true;
    if (result !== undefined) return result.value;
    throw this.failure = new CellError("CANCELLED", "the client did not send the whole body");
  }
}
