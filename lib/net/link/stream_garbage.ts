import { KIB, MIB } from "../../base/mod.ts";

/** Garbage is collected after this many bytes in large items. That takes about 4 ms; a young collection frees too little. */
const COLLECT_BYTES = 8 * MIB;
/** With smaller items, the runtime collects often enough for the objects around their bytes. */
const LARGE_ITEM_BYTES = 8 * KIB;
/** Above this size of the heap, the buffers are a small part of the memory, and a collection would hold up other calls. */
const HEAP_BYTES_MAX = 48 * MIB;

let uncollectedBytes = 0;

/**
 * Counts an item of a proxy method or of a relay that was sent or received. By itself, the runtime lets 60 to 100 MiB of the
 * buffers of a fast download pile up.
 */
export function countStreamGarbage(itemBytes: number): void {
  if (itemBytes < LARGE_ITEM_BYTES || (uncollectedBytes += itemBytes) < COLLECT_BYTES) return;
  uncollectedBytes = 0;
  const { heapSize } = process.getBuiltinModule("bun:jsc") as typeof import("bun:jsc");
  if (heapSize() < HEAP_BYTES_MAX) Bun.gc(true);
}
