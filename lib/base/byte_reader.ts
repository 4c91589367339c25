import { MalformedError } from "./malformed_error.ts";

const UINT32_SCALE = 2 ** 32;
/** The upper 32 bits of 2^53. */
const HIGH_END = 2 ** 21;

/**
 * Reads little-endian fields in sequence from untrusted bytes. It never reads past the end, and checks each length
 * against the remaining bytes before using it. Methods throw `MalformedError`; their parameter `what` names the field
 * in the message.
 */
export class ByteReader {
  #offset = 0;
  readonly #view: DataView;

  constructor(private readonly bytes: Uint8Array) {
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  /** Where the next field begins. */
  get offset(): number {
    return this.#offset;
  }

  /** How many bytes are left. */
  get left(): number {
    return this.bytes.length - this.#offset;
  }

  uint8(what: string): number {
    return this.#view.getUint8(this.#skip(1, what));
  }

  uint16(what: string): number {
    return this.#view.getUint16(this.#skip(2, what), true);
  }

  uint32(what: string): number {
    return this.#view.getUint32(this.#skip(4, what), true);
  }

  /** Reads an unsigned 48-bit integer, such as a time in milliseconds. */
  uint48(what: string): number {
    const at = this.#skip(6, what);
    return this.#view.getUint16(at + 4, true) * UINT32_SCALE + this.#view.getUint32(at, true);
  }

  /** Reads an unsigned 64-bit integer. Throws unless it is below 2^53, the limit of JavaScript's safe integers. */
  uint53(what: string): number {
    const at = this.#skip(8, what);
    const high = this.#view.getUint32(at + 4, true);
    if (high >= HIGH_END) throw new MalformedError(`${what} is not below 2^53`);
    return high * UINT32_SCALE + this.#view.getUint32(at, true);
  }

  /** The next `length` bytes: a view, not a copy. */
  view(length: number, what: string): Uint8Array {
    const start = this.#skip(length, what);
    return this.bytes.subarray(start, start + length);
  }

  /** Fills `target` with the next bytes and returns it. For a few bytes, this is faster than creating a view. */
  fill(target: Uint8Array, what: string): Uint8Array {
    const start = this.#skip(target.length, what);
    for (let index = 0; index < target.length; index++) target[index] = this.bytes[start + index]!;
    return target;
  }

  /** Reads bytes with a 32-bit length prefix. Returns a view, not a copy. */
  block(bytesMax: number, what: string): Uint8Array {
    const length = this.uint32(what);
    if (length > bytesMax) throw new MalformedError(`${what} has ${length} bytes, expected at most ${bytesMax}`);
    return this.view(length, what);
  }

  /**
   * Like `block`, but returns a copy, which does not keep the input alive. Faster than copying the result of `block`.
   */
  blockCopy(bytesMax: number, what: string): Uint8Array {
    const length = this.uint32(what);
    if (length > bytesMax) throw new MalformedError(`${what} has ${length} bytes, expected at most ${bytesMax}`);
    const start = this.#skip(length, what);
    return this.bytes.slice(start, start + length);
  }

  /** Reads printable ASCII with an 8-bit length prefix. */
  ascii(lengthMax: number, what: string): string {
    const length = this.uint8(what);
    if (length > lengthMax) throw new MalformedError(`${what} has ${length} bytes, expected at most ${lengthMax}`);
    const start = this.#skip(length, what);
    let text = "";
    for (let index = start; index < start + length; index++) {
      const byte = this.bytes[index]!;
      if (byte < 0x20 || byte > 0x7e) throw new MalformedError(`${what} is not printable ASCII`);
      text += String.fromCharCode(byte);
    }
    return text;
  }

  /** Reads `byteCount` bytes and returns them as lower-case hex digits. */
  hex(byteCount: number, what: string): string {
    return this.view(byteCount, what).toHex();
  }

  /** Reads all remaining bytes. Returns a view, not a copy. */
  rest(): Uint8Array {
    return this.view(this.left, "the rest");
  }

  /** Throws unless everything was read. */
  finish(what: string): void {
    if (this.left > 0) throw new MalformedError(`${what} is followed by ${this.left} bytes too many`);
  }

  #skip(length: number, what: string): number {
    const start = this.#offset;
    if (length > this.bytes.length - start) {
      throw new MalformedError(`${what} needs ${length} bytes, ${this.bytes.length - start} are left`);
    }
    this.#offset = start + length;
    return start;
  }
}
