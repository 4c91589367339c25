/**
 * The shared memory of one connection. `Segment` maps it, `layout.ts` has its offsets, and `RingMemory` is one ring's
 * part of it. `MemoryBudget` limits how much a server gives to all its connections.
 *
 * **Layout.** A segment is a control page and two rings, client to server and server to client. Offsets in bytes:
 *
 *     0     ring 0: tail      0   written by its producer: total bytes produced, modulo 2^32
 *                   stamp     4   identifies the record in `copy`, or 0
 *                   copy      8   a copy of the last record, if it was small and published alone
 *                   head    128   written by its consumer: total bytes consumed, modulo 2^32
 *                   sleeps  256   1 while the consumer wants to be woken
 *                   waits   384   1 while the producer wants to be woken
 *     512   ring 1: the same
 *     4096  ring 0: its bytes, at most ringBytesMax
 *     4096 + ringBytesMax: ring 1's
 *
 * Each position and each wake-up flag has 128 bytes to itself, because processors fetch cache lines in pairs; this
 * avoids false sharing. Each side keeps its own position in a private field and publishes it in the control word. It
 * rereads the other side's position only when it has caught up with the cached value. So a stream of records touches
 * the shared words a few times per lap, and polling an empty ring costs one load.
 */
export { Marker, RECORD_ALIGNMENT, RECORD_HEADER_BYTES, RING_BYTES_INITIAL, RING_BYTES_MAX, Word } from "./layout.ts";
export { MemoryBudget } from "./memory_budget.ts";
export * from "./ring_memory.ts";
export { type RingIndex, Segment } from "./segment.ts";
