import { GrowableBuffer } from "./growable_buffer.ts";

const UINT32_SCALE = 2 ** 32;

/**
 * A `GrowableBuffer` that writes the fields that `ByteReader` reads. The caller must check that each value fits its
 * field.
 */
export class ByteWriter extends GrowableBuffer {
  uint8(value: number): this {
    const at = this.#grow(1);
    this.bytes[at] = value;
    return this;
  }

  uint16(value: number): this {
    const at = this.#grow(2);
    this.view.setUint16(at, value, true);
    return this;
  }

  uint32(value: number): this {
    const at = this.#grow(4);
    this.view.setUint32(at, value, true);
    return this;
  }

  uint48(value: number): this {
    return this.uint32(value % UINT32_SCALE).uint16(Math.floor(value / UINT32_SCALE));
  }

  /** Writes an unsigned integer below 2^53 in 64 bits. */
  uint53(value: number): this {
    return this.uint32(value % UINT32_SCALE).uint32(Math.floor(value / UINT32_SCALE));
  }

  /** Writes bytes without a length prefix. */
  raw(value: Uint8Array): this {
    this.append(value);
    return this;
  }

  /** Writes bytes with a 32-bit length prefix. */
  block(value: Uint8Array): this {
    return this.uint32(value.length).raw(value);
  }

  /** Writes printable ASCII with an 8-bit length prefix. */
  ascii(text: string): this {
    const at = this.#grow(1 + text.length);
    this.bytes[at] = text.length;
    for (let index = 0; index < text.length; index++) this.bytes[at + 1 + index] = text.charCodeAt(index);
    return this;
  }

  /** Decodes lower-case hex digits and writes the bytes. */
  hex(digits: string): this {
    // Ids are written often, so avoid the array that `Uint8Array.fromHex` would allocate.
    const byteCount = digits.length / 2;
    const at = this.#grow(byteCount);
    const { bytes } = this;
    for (let index = 0; index < byteCount; index++) {
      bytes[at + index] = (nibble(digits.charCodeAt(2 * index)) << 4) | nibble(digits.charCodeAt(2 * index + 1));
    }
    return this;
  }

  /** Returns the written bytes in a buffer of exactly their size. Do not write after this call. */
  finish(): Uint8Array<ArrayBuffer> {
    return this.length === this.bytes.length ? this.bytes : this.bytes.slice(0, this.length);
  }

  #grow(count: number): number {
    this.reserve(count);
    const at = this.length;
    this.length += count;
    return at;
  }
}

/** Returns the value of a lower-case hex digit, given its character code. */
function nibble(code: number): number {
  return code < 0x3a ? code - 0x30 : code - 0x57;
}
