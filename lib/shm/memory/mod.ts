/**
 * The shared memory of one connection. `Segment` maps it, `layout.ts` has its offsets, and `RingMemory` is one ring's
 * share of it. `MemoryBudget` limits how much a server gives to all its connections.
 *
 * **Layout.** A segment is a control page and two rings, client to server and server to client. Offsets in bytes:
 *
 *     0     ring 0: tail      0   written by its producer: bytes ever produced, modulo 2^32
 *                   stamp     4   which record the copy is of, or 0
 *                   copy      8   the last record again, if it was small and came alone
 *                   head    128   written by its consumer: bytes ever consumed, modulo 2^32
 *                   sleeps  256   1 while the consumer wants the doorbell
 *                   waits   384   1 while the producer wants the doorbell
 *     512   ring 1: the same
 *     4096  ring 0: its bytes, at most ringBytesMax
 *     4096 + ringBytesMax: ring 1's
 *
 * Each position and wish has 128 bytes to itself, because processors fetch cache lines in pairs: neither side takes away a
 * line that the other one writes. Each side keeps its own position in a field of its object and publishes it in the
 * control word. It reads the other side's word only when the value it knew is used up. So a stream of records touches
 * shared words a few times per lap, and an empty ring costs one load per poll.
 */
export { Marker, RECORD_ALIGNMENT, RECORD_HEADER_BYTES, RING_BYTES_INITIAL, RING_BYTES_MAX, Word } from "./layout.ts";
export { MemoryBudget, SHARED_BYTES_MAX } from "./memory_budget.ts";
export {
  impossibleDistance,
  initialCapacity,
  ownPosition,
  recordBytes,
  type RecordSink,
  type RingMemory,
} from "./ring_memory.ts";
export { type RingIndex, Segment } from "./segment.ts";
