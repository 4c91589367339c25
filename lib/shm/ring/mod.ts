/**
 * A ring buffer with one producer and one consumer, in different processes. `RingProducer` publishes the frames that were
 * encoded into its `RingFrameWriter`, and `RingSpace` tracks what is free. `RingConsumer` takes the records out, and
 * `RingFrameReader` turns them into frames. `lib/shm/memory` has the layout and the control words.
 *
 * **Cache lines** that travel between the cores are most of a call's time, so few do. A small record that comes alone is
 * copied into the line of `tail` (`small_record_inline_copy.ts`): one line travels there and back, where two did one
 * after the other. The later records of a burst are published in batches (`RingProducer.commit`). Neither needs the
 * peer's consent, because the ring still holds every record. `docs/internals/decisions/0111-a-copy-beside-the-tail.md` has the
 * alternatives.
 *
 * A record is a 4-byte length and that many bytes, at a multiple of 8, and never crosses the end of a lap, so a decoder
 * always sees one piece. A marker (`wrap`) skips a place at the end that is too short. Positions count bytes and are
 * taken modulo the capacity, a power of two, so "full" and "empty" are different distances. Normally a record is one
 * frame, encoded and decoded in place. Frames that do not fit wait in the heap and follow in pieces.
 *
 * A ring begins with 32 KiB of memory and has addresses for more. It doubles at the end of a lap with an even number,
 * by the marker `grow` in place of `wrap`: modulo the doubled capacity, the next position is then the first byte of the
 * unused half. Nothing moves, no unread record is in the way, and "tail - head is at most the capacity" stays true for
 * both sides, before and after they meet the marker.
 *
 * **Memory order.** Records and headers are read and written plainly, control words through Atomics, which are
 * sequentially consistent. Three orders matter:
 *
 * 1. A record before its publication: its bytes must be visible before the store of `tail`. x86 keeps stores in order
 *    by itself; on ARM the store is `stlr`, a release.
 * 2. The publication before the bytes: a record must not be loaded before the `tail` that announced it, nor `head`
 *    stored before the last load of a record. x86 does neither; on ARM it takes `ldar` and `stlr`.
 * 3. The publication before the question whether the other side sleeps. The producer stores `tail`, then loads
 *    `sleeps`; the consumer stores `sleeps`, then loads `tail`. One of them must see the other's store, or a record
 *    lies there and nobody wakes. x86 does not keep this order either: it needs the full fence of a sequentially
 *    consistent store (`xchg`; on ARM `ldar` is not made before an earlier `stlr`). The same pair stands between `head`
 *    and `waits`. It costs some 6 ns per burst, and nothing cheaper avoids lost wake-ups.
 *
 * `Atomics.exchange` takes a wish (`sleeps`, `waits`), so a doorbell rings once however many look; one ring too many is
 * harmless, one too few is not. `interleavings.test.ts` runs the real classes through every order of their atomic
 * steps. No test on x86 or under an emulator can show orders 1 and 2 on ARM: they rest on Atomics alone.
 *
 * **Death.** A process may be killed between any two instructions, and the other side finds the memory as it was then.
 *
 * | the producer dies              | the consumer finds                                                                  |
 * | ------------------------------ | ----------------------------------------------------------------------------------- |
 * | while it writes a record       | nothing: the consumer never looks beyond `tail`                                      |
 * | in a burst                     | the batches that were published, as a socket's reader finds what was written         |
 * | after storing `tail`           | the record, whole; if no doorbell rang for it, the socket's end wakes the consumer   |
 * | between two pieces of a frame  | an incomplete frame, which is dropped with the connection                           |
 *
 * | the consumer dies              | the producer finds                                                                  |
 * | ------------------------------ | ----------------------------------------------------------------------------------- |
 * | while it reads a record        | that record still counted as unread: space is given back only after reading          |
 * | at any time                    | a ring that gets full; frames wait in the heap until the socket says it is gone      |
 *
 * There is no lock, so none is left behind. Each word has one writer (except the wishes and the stamp, whose
 * loss costs a doorbell or a read of the ring), and every state between two stores is valid in itself.
 * `crash.test.ts` stops both sides at every step.
 *
 * **Hostile peers.** Both processes belong to one user, but one may be broken or taken over. Each side trusts its own
 * fields only. It loads the peer's position once per poll and requires a possible one; it loads a header once and
 * requires it to fit the published bytes and the rest of the lap. Anything else is a violation and ends the connection.
 * A poll is bounded by the bytes that were published when it began and by `RECORDS_PER_POLL`. The bytes under a decoder
 * may change while it reads: `lib/schema/codec` says how it copes.
 */
export { RingConsumer } from "./consumer.ts";
export { RECORDS_PER_POLL, RingFrameReader } from "./frame_reader.ts";
export { RingProducer } from "./producer.ts";
