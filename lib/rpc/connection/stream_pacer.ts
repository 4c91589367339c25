import { bodyBytesOf, splitProxyItem } from "../call_conventions/mod.ts";
import { PIECE_BYTES_MIN, type SendWindow } from "./send_window.ts";

/**
 * Splits the items of one proxy call into pieces, and paces them through the connection's `SendWindow`. It consults the
 * window only once per `PIECE_BYTES_MIN`, so a short response or an event never waits behind a download.
 */
export class StreamPacer {
  /** The piece that leaves next, and the rest of its item. */
  #held: unknown[] = [];
  #state: "uncut" | "waiting" | "admitted" = "uncut";
  #unchargedBytes = 0;

  constructor(private readonly window: SendWindow, private readonly onAdmitted: () => void) {
    this.window.onStream();
  }

  /** Whether a part of the last item has not been taken. */
  get isHolding(): boolean {
    return this.#held.length > 0;
  }

  /** Stores the next item. Call it only when `isHolding` is false. */
  hold(item: unknown): void {
    this.#held = [item];
  }

  /**
   * Returns whether the send window allows taking the next piece now. If it does not, `onAdmitted` is called once it
   * does.
   */
  admit(): boolean {
    if (this.#state !== "uncut") return this.#state === "admitted";
    this.#held = splitProxyItem(this.#held[0], this.window.pieceBytes);
    const bytes = this.#unchargedBytes + bodyBytesOf(this.#held[0]);
    const isFree = bytes < PIECE_BYTES_MIN;
    this.#unchargedBytes = isFree ? bytes : 0;
    const isAdmitted = isFree || this.window.admit(bytes, () => {
      this.#state = "admitted";
      this.onAdmitted();
    });
    this.#state = isAdmitted ? "admitted" : "waiting";
    return isAdmitted;
  }

  /** The piece that was admitted. */
  take(): unknown {
    this.#state = "uncut";
    return this.#held.shift();
  }
}
