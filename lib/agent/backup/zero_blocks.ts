import { CONTENT_BYTES_MAX } from "./backup_format.ts";

const ZEROS = Buffer.alloc(CONTENT_BYTES_MAX);

/** Blocks in a row that all have only zeros, or all have something else. */
export interface BlockRun {
  readonly bytes: Uint8Array;
  readonly isZeros: boolean;
}

/** Splits a part of a file into runs. A last block that is shorter than `blockBytes` never counts as zeros. */
export function* runsOf(part: Uint8Array, blockBytes: number): Generator<BlockRun, void, void> {
  const isZerosAt = (at: number): boolean => ZEROS.subarray(0, blockBytes).equals(part.subarray(at, at + blockBytes));
  for (let start = 0, end = 0; start < part.length; start = end) {
    const isZeros = isZerosAt(start);
    do end += blockBytes; while (end < part.length && isZerosAt(end) === isZeros);
    yield { bytes: part.subarray(start, end), isZeros };
  }
}
