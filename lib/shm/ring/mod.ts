/**
 * A ring buffer with one producer and one consumer, in different processes. `RingProducer` publishes the frames that
 * were encoded into its `RingFrameWriter`, and `RingSpace` tracks the free space. `RingConsumer` reads the records, and
 * `RingFrameReader` turns them into frames. `lib/shm/memory` has the layout and the control words.
 *
 * **Cache line transfers** between cores take most of a call's time, so the ring minimizes them. A small record that is
 * published alone is copied into the cache line of `tail` (`small_record_inline_copy.ts`), so one line is transferred
 * instead of two in sequence. The later records of a burst are published in batches (`RingProducer.commit`). Neither
 * optimization needs the peer's support, because the ring still holds every record. Turned down: padding records to
 * cache lines that are cleared ahead. It was a tenth faster, but is a second layout to negotiate.
 *
 * A record is a 4-byte length followed by that many bytes, aligned to 8. It never crosses the end of a lap, so a
 * decoder always sees contiguous bytes. A marker (`wrap`) skips a remainder that is too short. Positions count bytes
 * without wrapping at the capacity, a power of two, so "full" and "empty" are different distances. Normally a record is
 * one frame, encoded and decoded in place. Frames that do not fit wait in the heap and follow in pieces.
 *
 * A ring starts with 32 KiB of memory and has address space for more. It doubles at the end of an even-numbered lap,
 * with the marker `grow` instead of `wrap`: modulo the doubled capacity, the next position is then the first byte of
 * the unused half. No data moves, no unread record is overwritten, and "tail - head is at most the capacity" stays true
 * for both sides, before and after they reach the marker.
 *
 * **Memory order.** Records and headers use plain reads and writes. Control words use Atomics, which are sequentially
 * consistent. Three orderings matter:
 *
 * 1. A record's bytes must be visible before the store of `tail` that publishes it. x86 keeps stores in order by
 *    itself; on ARM the store is `stlr`, a release.
 * 2. A record must not be loaded before the `tail` that announced it, and `head` must not be stored before the last
 *    load of a record. x86 guarantees both; ARM needs `ldar` and `stlr`.
 * 3. The publication must precede the check of whether the other side sleeps. The producer stores `tail`, then loads
 *    `sleeps`; the consumer stores `sleeps`, then loads `tail`. One of them must see the other's store, or the wake-up
 *    is lost. Even x86 does not guarantee this order: it needs the full fence of a sequentially consistent store
 *    (`xchg`; on ARM an `ldar` is not reordered before an earlier `stlr`). The same applies to `head` and `waits`. It
 *    costs about 6 ns per burst, and nothing cheaper avoids lost wake-ups.
 *
 * A wake-up flag (`sleeps`, `waits`) is cleared with `Atomics.exchange`, so each request rings the doorbell once. An
 * extra wake-up is harmless; a missing one is not. `interleavings.story.ts` runs the real classes through every order of
 * their atomic steps. No test on x86 or under an emulator can verify orderings 1 and 2 on ARM: they rely on Atomics
 * alone.
 *
 * **Crashes.** A process may be killed between any two instructions, and the other side finds the memory as it was
 * then.
 *
 * | the producer dies              | the consumer finds                                                                   |
 * | ------------------------------ | ------------------------------------------------------------------------------------ |
 * | while it writes a record       | nothing: the consumer never reads beyond `tail`                                      |
 * | in a burst                     | the batches that were published, as a socket's reader finds what was written         |
 * | after storing `tail`           | the whole record; if no doorbell rang for it, the socket's close wakes the consumer  |
 * | between two pieces of a frame  | an incomplete frame, which is dropped with the connection                            |
 *
 * | the consumer dies              | the producer finds                                                                   |
 * | ------------------------------ | ------------------------------------------------------------------------------------ |
 * | while it reads a record        | that record still counted as unread: space is released only after reading            |
 * | at any time                    | a ring that fills up; frames wait in the heap until the socket closes                |
 *
 * There is no lock that a crash could leave held. Each word has one writer (except the wake-up flags and the stamp,
 * whose loss costs only a doorbell or a read of the ring), and every state between two stores is valid. `crash.test.ts`
 * stops both sides at every step.
 *
 * **Hostile peers.** Both processes belong to one user, but one may be buggy or compromised. Each side trusts only its
 * private fields. It loads the peer's position once per poll and validates it; it loads a header once and checks that
 * the record fits the published bytes and the rest of the lap. Anything else is a violation and ends the connection. A
 * poll is bounded by the bytes that were published when it began and by `RECORDS_PER_POLL`. A record's bytes may change
 * while they are decoded: `lib/schema/codec` explains how the decoders handle that.
 */
export { RingConsumer } from "./consumer.ts";
export { RECORDS_PER_POLL, RingFrameReader } from "./frame_reader.ts";
export { RingProducer } from "./producer.ts";
