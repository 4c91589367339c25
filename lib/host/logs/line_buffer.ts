import { LINE_BYTES_MAX, PREFIX_LENGTH, SUFFIX_LENGTH } from "./log_line.ts";

/**
 * The length of the longest line that Cell writes, including the truncation note. Native code may write longer lines.
 */
export const RAW_BYTES_MAX: number = LINE_BYTES_MAX + PREFIX_LENGTH + SUFFIX_LENGTH + 64;
const NOTHING = new Uint8Array(0);

/** Returns the text of a line's bytes, cut as `LineBuffer` cuts it. */
export function decodeLine(bytes: Buffer): string {
  return bytes.length > RAW_BYTES_MAX ? `${bytes.toString("utf8", 0, RAW_BYTES_MAX)} [cut]` : bytes.toString();
}

/** Assembles a line from chunks. Bytes beyond the maximum length are dropped. */
export class LineBuffer {
  #bytes: Uint8Array = NOTHING;
  #isCut = false;

  get isEmpty(): boolean {
    return this.#bytes.length === 0;
  }

  append(piece: Uint8Array): void {
    this.#keep(this.#bytes, piece);
  }

  /** Returns the line and empties the buffer. */
  take(): string {
    const text = new TextDecoder().decode(this.#bytes);
    const isCut = this.#isCut;
    this.#bytes = NOTHING;
    this.#isCut = false;
    return isCut ? `${text} [cut]` : text;
  }

  #keep(first: Uint8Array, second: Uint8Array): void {
    this.#isCut ||= first.length + second.length > RAW_BYTES_MAX;
    const length = Math.min(first.length + second.length, RAW_BYTES_MAX);
    const bytes = new Uint8Array(length);
    bytes.set(first.subarray(0, length));
    if (first.length < length) bytes.set(second.subarray(0, length - first.length), first.length);
    this.#bytes = bytes;
  }
}
