import { KIB, MIB } from "../../base/mod.ts";

/** Garbage is collected after this many bytes in large items. That takes about 4 ms; a young collection frees too little. */
const COLLECT_BYTES = 8 * MIB;
/** Smaller items are not counted: their wrapper objects already make the runtime collect often enough. */
const LARGE_ITEM_BYTES = 8 * KIB;
/** Above this size of the heap, the buffers are a small part of the memory, and a collection would hold up other calls. */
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
