import { MIB, MS } from "../../base/mod.ts";
import { STREAM_WINDOW_BYTES } from "../call_conventions/mod.ts";

/** The largest window. It equals that of an OpenSSH channel, so a larger one would only fill a queue. */
const GROWN_WINDOW_BYTES_MAX: number = 2 * MIB;
/** A window doubles only if all of it was consumed within this time. Other calls then queue for at most twice as long. */
const ROUND_MS_MAX = 250 * MS;

/**
 * Enlarges the flow control window of an incoming stream while the path is fast. A stream moves at most one window in
 * each round trip. A fixed large window would make the link's other calls wait for seconds on a slow line.
 */
export class GrowingWindow {
  #windowBytes = STREAM_WINDOW_BYTES;
  #roundBytes = 0;
  #roundStartMs = performance.now();

  /** Counts consumed bytes, and returns the credit to grant beyond them. */
  onConsumed(bytes: number): number {
    this.#roundBytes += bytes;
    if (this.#roundBytes < this.#windowBytes) return 0;
    const nowMs = performance.now();
    const isFast = nowMs - this.#roundStartMs <= ROUND_MS_MAX;
    const growthBytes = isFast ? Math.min(this.#windowBytes, GROWN_WINDOW_BYTES_MAX - this.#windowBytes) : 0;
    this.#windowBytes += growthBytes;
    this.#roundBytes = 0;
    this.#roundStartMs = nowMs;
    return growthBytes;
  }
}
