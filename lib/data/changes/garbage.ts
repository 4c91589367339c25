import { MIB } from "../../base/mod.ts";

/** Reading, encoding, compressing and encrypting leave about so many copies of each byte. */
const BACKUP_COPIES = 7;
const GARBAGE_BYTES_MIN = 24 * MIB;

let bytesUntilCollection = GARBAGE_BYTES_MIN;

/**
 * Counts changes of a backup, a restore or a large batch, and collects their buffers in time. By itself, the runtime lets over 200 MiB
 * of them pile up. `countStreamGarbage` does not serve here: it stops at a size of the heap that these buffers reach.
 */
export function countGarbage(changes: Uint8Array, copies: number = BACKUP_COPIES): void {
  if ((bytesUntilCollection -= copies * changes.length) > 0) return;
  Bun.gc(true);
  const { heapSize } = process.getBuiltinModule("bun:jsc") as typeof import("bun:jsc");
  // A larger heap takes longer to collect, so it is collected less often.
  bytesUntilCollection = Math.max(GARBAGE_BYTES_MIN, heapSize());
}
