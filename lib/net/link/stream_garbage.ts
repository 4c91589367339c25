import { KIB, MIB } from "../../base/mod.ts";
import { readHeapBytes, RUNTIME_COLLECTOR, TransferGarbage } from "./transfer_garbage.ts";

/** The growth of the heap that causes a full collection. A worker's is cheaper than an agent's. */
const GROWTH_BYTES = 8 * MIB;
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

const garbage = new TransferGarbage({
  collectYoung: () => unlessHeapIsLarge(RUNTIME_COLLECTOR.collectYoung),
  collectAll: () => unlessHeapIsLarge(RUNTIME_COLLECTOR.collectAll),
}, GROWTH_BYTES);

/**
 * Counts a sent or received item of a proxy method, and periodically forces a garbage collection. Otherwise
 * the runtime lets 60 to 100 MiB of a fast download's buffers pile up.
 */
export function countStreamGarbage(itemBytes: number): void {
  if (itemBytes >= LARGE_ITEM_BYTES) garbage.count(itemBytes);
}

function unlessHeapIsLarge(collect: () => number): number {
  const bytes = readHeapBytes();
  return bytes < HEAP_BYTES_MAX ? collect() : bytes;
}
