import { MIB } from "../../base/mod.ts";

/** Reading, encoding, compressing and encrypting leave about so many copies of each byte. */
const COPIES = 7;
const GARBAGE_BYTES_MIN = 24 * MIB;

let bytesUntilCollection = GARBAGE_BYTES_MIN;

/**
 * Counts changes that a backup or a restore has handled, and collects their buffers in time. By itself, the runtime lets over 200 MiB
 * of them pile up. `countStreamGarbage` does not serve here: it stops at a size of the heap that the buffers of a backup reach.
 */
export function countGarbage(changes: Uint8Array): void {
  if ((bytesUntilCollection -= COPIES * changes.length) > 0) return;
  Bun.gc(true);
  const { heapSize } = process.getBuiltinModule("bun:jsc") as typeof import("bun:jsc");
  // A larger heap takes longer to collect, so it is collected less often.
  bytesUntilCollection = Math.max(GARBAGE_BYTES_MIN, heapSize());
}
