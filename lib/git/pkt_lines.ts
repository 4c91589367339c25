import { CellError } from "../base/mod.ts";

/** Ends a list of pkt-lines. */
export const FLUSH = "0000";
const PREFIX_BYTES = 4;

/** A text as a pkt-line (gitprotocol-common): its length in four hexadecimal digits, these included, then the text. */
export function pktLine(text: string): string {
  return (Buffer.byteLength(text) + PREFIX_BYTES).toString(16).padStart(PREFIX_BYTES, "0") + text;
}

/** Cuts a stream into pkt-lines. */
export class PktLineReader {
  #rest = "";

  /** The lines that a chunk completes, in Latin-1; undefined stands for a flush. Throws DATA_LOSS for other bytes. */
  *lines(chunk: Uint8Array): Generator<string | undefined> {
    this.#rest += Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length).toString("latin1");
    while (this.#rest.length >= PREFIX_BYTES) {
      const prefix = this.#rest.slice(0, PREFIX_BYTES);
      if (!/^(?!000[1-3])[0-9a-f]{4}$/i.test(prefix)) {
        throw new CellError("DATA_LOSS", `expected git's protocol, found ${JSON.stringify(this.#rest.slice(0, 60))}`);
      }
      const length = Math.max(PREFIX_BYTES, parseInt(prefix, 16));
      if (length > this.#rest.length) return;
      const line = this.#rest.slice(PREFIX_BYTES, length);
      this.#rest = this.#rest.slice(length);
      yield prefix === FLUSH ? undefined : line;
    }
  }
}
