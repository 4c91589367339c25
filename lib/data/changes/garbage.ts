import { MIB } from "../../base/mod.ts";

/**
 * The approximate number of copies of each byte that reading, encoding, compressing and encrypting leave as garbage.
 */
const BACKUP_COPIES = 7;
const GARBAGE_BYTES_MIN = 24 * MIB;

let bytesUntilCollection = GARBAGE_BYTES_MIN;

/**
 * Counts the buffers of a backup or a restore, and triggers garbage collection. The runtime alone lets
 * over 200 MiB of them pile up. `countStreamGarbage` does not work here, because it stops at a heap size that these
 * buffers reach.
 */
export function countGarbage(changes: Uint8Array): void {
  if ((bytesUntilCollection -= BACKUP_COPIES * changes.length) > 0) return;
  Bun.gc(true);
  const { heapSize } = process.getBuiltinModule("bun:jsc") as typeof import("bun:jsc");
  // A larger heap takes longer to collect, so it is collected less often.
  bytesUntilCollection = Math.max(GARBAGE_BYTES_MIN, heapSize());
}
