import type { GrowableBuffer } from "../../base/mod.ts";

/** Encodes and decodes values of one type as MessagePack, and validates them in both directions. */
export interface Codec<T = unknown> {
  /**
   * Appends the value at `writer.length`. Throws INVALID_ARGUMENT with the path of the invalid part, such as
   * `args[0].items[3].price: expected number, found string "12"`. The writer's length is then unchanged.
   */
  encode(value: T, writer: GrowableBuffer): void;
  /**
   * Decodes a value that fills exactly the bytes from `start` to `end`. Throws INVALID_ARGUMENT with the path of the
   * invalid part.
   */
  decode(bytes: Uint8Array, start: number, end: number): T;
}

/** The codecs of one method. */
export interface MethodCodec {
  /** The codec of the argument list. Paths in its errors begin with `args`. */
  args: Codec<unknown[]>;
  /** The codec of the result, or of one item of a result stream. Paths in its errors begin with `result` or `item`. */
  result: Codec;
  /** The codec of one item of the method's input stream. Paths in its errors begin with `item`. */
  streamParam?: Codec;
}
