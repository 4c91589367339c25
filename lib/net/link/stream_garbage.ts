import { KIB, MIB } from "../../base/mod.ts";

/**
 * A full garbage collection is forced after this many bytes of large stream items. It takes about 4 ms; a
 * young-generation collection frees too little.
 */
const COLLECT_BYTES = 8 * MIB;
/**
 * The minimum size of a stream item that counts towards a forced garbage collection. The wrapper objects of smaller
 * items already make the runtime collect often enough.
 */
const LARGE_ITEM_BYTES = 8 * KIB;
/**
 * No garbage collection is forced above this heap size. Stream buffers are then a small part of the memory, and a
 * collection would delay other calls.
 */
const HEAP_BYTES_MAX = 48 * MIB;

let uncollectedBytes = 0;

/**
 * Counts a sent or received item of a proxy method or relay, and periodically forces a garbage collection. Otherwise
 * the runtime lets 60 to 100 MiB of a fast download's buffers pile up.
 */
export function countStreamGarbage(itemBytes: number): void {
  if (itemBytes < LARGE_ITEM_BYTES || (uncollectedBytes += itemBytes) < COLLECT_BYTES) return;
  uncollectedBytes = 0;
  const { heapSize } = process.getBuiltinModule("bun:jsc") as typeof import("bun:jsc");
  if (heapSize() < HEAP_BYTES_MAX) Bun.gc(true);
}
