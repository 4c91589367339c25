import { CellError } from "../../../base/mod.ts";

const MARK_BYTES = 16;

/** The positions of one end of a tunnel, in bytes since the tunnel began. */
export interface Mark {
  /** The position of the bytes that follow the mark in its stream. */
  readonly offset: number;
  /** The number of bytes that the mark's sender has received. */
  readonly receivedBytes: number;
}

/** Returns the stream items of a mark. The first is empty, which a chunk never is. */
export function encodeMark({ offset, receivedBytes }: Mark): Uint8Array[] {
  const view = new DataView(new ArrayBuffer(MARK_BYTES));
  view.setBigUint64(0, BigInt(offset), true);
  view.setBigUint64(8, BigInt(receivedBytes), true);
  return [new Uint8Array(), new Uint8Array(view.buffer)];
}

/** Reads the item that follows an empty one. Throws INVALID_ARGUMENT. */
export function decodeMark({ buffer, byteOffset, length }: Uint8Array): Mark {
  if (length !== MARK_BYTES) {
    throw new CellError("INVALID_ARGUMENT", `reading a tunnel's mark: expected ${MARK_BYTES} bytes, found ${length}`);
  }
  const view = new DataView(buffer, byteOffset);
  return { offset: Number(view.getBigUint64(0, true)), receivedBytes: Number(view.getBigUint64(8, true)) };
}
