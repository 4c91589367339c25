import { type Coordinate, vectorOf } from "./coordinate.ts";

const NUMBER_BYTES = 4;
/** The number of scalar fields: height, adjustment and error. */
const SCALARS = 3;

/** A coordinate on the wire: the dimension (u8), then error, height, adjustment and the vector (f32, little-endian). */
export function encodeCoordinate({ vector, heightMs, adjustmentMs, error }: Coordinate): Uint8Array {
  const bytes = new Uint8Array(bytesFor(vector.length));
  const view = new DataView(bytes.buffer);
  bytes[0] = vector.length;
  [error, heightMs, adjustmentMs, ...vector].forEach((value, index) => {
    view.setFloat32(1 + NUMBER_BYTES * index, value, true);
  });
  return bytes;
}

/** Reads a coordinate; undefined if the length does not fit the dimension. `flawOf` has yet to check the values. */
export function decodeCoordinate(bytes: Uint8Array): Coordinate | undefined {
  const dimensions = bytes[0];
  if (dimensions === undefined || bytes.length !== bytesFor(dimensions)) return undefined;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const numberAt = (index: number): number => view.getFloat32(1 + NUMBER_BYTES * index, true);
  const vector = vectorOf(dimensions, (axis) => numberAt(SCALARS + axis));
  return { vector, heightMs: numberAt(1), adjustmentMs: numberAt(2), error: numberAt(0) };
}

function bytesFor(dimensions: number): number {
  return 1 + NUMBER_BYTES * (SCALARS + dimensions);
}
