import { CellError } from "../../base/mod.ts";

/** Ends a list of pkt-lines. */
export const FLUSH = "0000";
const PREFIX_BYTES = 4;

/**
 * Encodes text as a pkt-line (gitprotocol-common): four hexadecimal digits with the total length, and then the text.
 */
export function pktLine(text: string): string {
  return (Buffer.byteLength(text) + PREFIX_BYTES).toString(16).padStart(PREFIX_BYTES, "0") + text;
}

/** Cuts a stream into pkt-lines. */
export class PktLineReader {
  #rest: Buffer = Buffer.alloc(0);

  /**
   * Yields the pkt-lines that a chunk completes, and undefined for a flush packet. Throws DATA_LOSS for malformed
   * input.
   */
  *lines(chunk: Uint8Array): Generator<Buffer | undefined> {
    const bytes = Buffer.concat([this.#rest, chunk]);
    let at = 0;
    while (at + PREFIX_BYTES <= bytes.length) {
      const prefix = bytes.toString("latin1", at, at + PREFIX_BYTES);
      if (!/^(?!000[1-3])[0-9a-f]{4}$/i.test(prefix)) {
        const found = JSON.stringify(bytes.toString("utf8", at, at + 60));
        throw new CellError("DATA_LOSS", `expected git's protocol, found ${found}`);
      }
      const end = at + Math.max(PREFIX_BYTES, parseInt(prefix, 16));
      if (end > bytes.length) break;
      yield prefix === FLUSH ? undefined : bytes.subarray(at + PREFIX_BYTES, end);
      at = end;
    }
    this.#rest = bytes.subarray(at);
  }
}
