import { CellError } from "../../base/mod.ts";
import {
  impossibleDistance,
  initialCapacity,
  Marker,
  ownPosition,
  RECORD_ALIGNMENT,
  RECORD_HEADER_BYTES,
  recordBytes,
  type RecordSink,
  type RingMemory,
  Word,
} from "../memory/mod.ts";
import { COPY_BYTES_MAX, takeCopy } from "./small_record_inline_copy.ts";

/** The bits that are zero in an aligned distance between two positions. */
const MISALIGNED = RECORD_ALIGNMENT - 1;

/**
 * Takes records out of a ring. The peer may write anything anywhere at any time: the tail is read once per poll and a
 * header once per record, and both are checked before they are used.
 */
export class RingConsumer {
  private readonly words: Int32Array<ArrayBuffer>;
  private readonly bytes: Uint8Array<ArrayBuffer>;
  /** The same memory, for records' headers. */
  private readonly headers: Int32Array<ArrayBuffer>;
  /**
   * A private buffer for the last small record that was read from the inline copy beside `tail`, as bytes and as 32-bit
   * words.
   */
  private readonly copyBytes = new Uint8Array(COPY_BYTES_MAX);
  private readonly copyWords = new Int32Array(this.copyBytes.buffer);
  private readonly bytesMax: number;
  private capacity: number;
  /** The position of the next record to read. */
  private head: number;
  /** The last `head` that was published to the producer. */
  private published: number;
  /** The producer's position, as last read and validated. */
  private tail: number;
  private paused = false;
  private delivering = false;

  constructor(memory: RingMemory) {
    const { words, buffer, dataOffset, bytesMax } = memory;
    this.words = words;
    this.bytes = new Uint8Array(buffer, dataOffset, bytesMax);
    this.headers = new Int32Array(buffer, dataOffset, bytesMax / Int32Array.BYTES_PER_ELEMENT);
    this.bytesMax = bytesMax;
    this.capacity = initialCapacity(memory);
    this.head = this.published = this.tail = ownPosition(memory, Word.head, "head");
  }

  /**
   * Passes up to `recordsMax` of the already published records to `sink`, and returns their number, including markers.
   * A reentrant call returns 0. Throws INVALID_ARGUMENT for invalid control words or an invalid header. If the sink
   * throws, its record counts as consumed.
   */
  poll(sink: RecordSink, recordsMax: number): number {
    if (this.delivering) return 0;
    if (this.tail === this.head) this.reloadTail();
    if (this.tail === this.head) return 0;
    this.paused = false;
    this.delivering = true;
    try {
      return this.deliverCopy(sink) ? 1 : this.deliverRecords(sink, recordsMax);
    } finally {
      this.delivering = false;
      if (this.head !== this.published) this.publish();
    }
  }

  /** Makes `poll` return after the current record. The sink calls it while it handles that record. */
  pause(): void {
    this.paused = true;
  }

  get isEmpty(): boolean {
    return this.tail === this.head && Atomics.load(this.words, Word.tail) === this.head;
  }

  /** Sets the flag that asks the producer for a wake-up. Returns false instead if a record is available. */
  sleep(): boolean {
    if (this.tail !== this.head) return false;
    Atomics.store(this.words, Word.consumerSleeps, 1);
    // Load `tail` only after storing the flag, because the producer loads the flag after storing `tail`.
    if (Atomics.load(this.words, Word.tail) === this.head) return true;
    this.wake();
    return false;
  }

  /** Clears the wake-up flag. */
  wake(): void {
    Atomics.store(this.words, Word.consumerSleeps, 0);
  }

  /**
   * Whether to wake the producer: it waits for space, and at least half of the ring is free. If so, clears its flag.
   * Call it after every poll.
   */
  takeSpaceWake(): boolean {
    const { words } = this;
    if (Atomics.load(words, Word.producerWaits) === 0) return false;
    if ((Atomics.load(words, Word.tail) - this.head) >>> 0 > this.capacity >> 1) return false;
    return Atomics.exchange(words, Word.producerWaits, 0) !== 0;
  }

  /**
   * Delivers a record from its inline copy, which the producer stores beside `tail`. Returns false unless that record
   * is the only unread one.
   */
  private deliverCopy(sink: RecordSink): boolean {
    const length = takeCopy(this.words, this.head, this.tail, this.copyWords);
    if (length === 0) return false;
    this.head = this.tail;
    sink.onRecord(this.copyBytes, 0, length);
    return true;
  }

  private deliverRecords(sink: RecordSink, recordsMax: number): number {
    const { headers, bytes, tail } = this;
    let { head } = this;
    let count = 0;
    while (count < recordsMax && head !== tail && !this.paused) {
      const offset = head & (this.capacity - 1);
      const rest = this.capacity - offset;
      const available = (tail - head) | 0;
      const length = headers[offset >> 2]!;
      count++;
      if (length <= 0 || length > (available < rest ? available : rest) - RECORD_HEADER_BYTES) {
        head = this.head = this.passMarker(length, head, available);
        continue;
      }
      head = this.head = (head + recordBytes(length)) | 0;
      const start = offset + RECORD_HEADER_BYTES;
      sink.onRecord(bytes, start, start + length);
      if (((head - this.published) | 0) >= this.capacity >> 2) this.publish();
    }
    return count;
  }

  /** Reads the producer's position anew. */
  private reloadTail(): void {
    const tail = Atomics.load(this.words, Word.tail);
    const distance = tail - this.head;
    // Check the distance against the ring's maximum capacity and not the current one, because the producer may have
    // grown the ring several times since the last read.
    if (distance >>> 0 > this.bytesMax || (distance & MISALIGNED) !== 0) {
      throw impossibleDistance("tail", distance, this.bytesMax);
    }
    this.tail = tail;
  }

  private publish(): void {
    this.published = this.head;
    Atomics.store(this.words, Word.head, this.head);
  }

  /**
   * Handles a header that is not a valid length. For a marker, returns the next position; anything else is a protocol
   * violation.
   */
  private passMarker(header: number, head: number, available: number): number {
    const { capacity } = this;
    const rest = capacity - (head & (capacity - 1));
    if (rest <= available) {
      if (header === Marker.wrap) return (head + rest) | 0;
      if (header === Marker.grow && capacity < this.bytesMax && (head & capacity) === 0) {
        this.capacity = capacity * 2;
        return (head + rest) | 0;
      }
    }
    throw new CellError(
      "INVALID_ARGUMENT",
      `reading a ring's record at ${head >>> 0}: expected 1 to ${Math.min(available, rest) - RECORD_HEADER_BYTES} ` +
        `bytes or a marker that fits, found ${header} (capacity ${capacity} of ${this.bytesMax})`,
    );
  }
}
