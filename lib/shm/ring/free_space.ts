import {
  impossibleDistance,
  initialCapacity,
  Marker,
  ownPosition,
  RECORD_ALIGNMENT,
  type RingMemory,
  Word,
} from "../memory/mod.ts";
import { putCopy } from "./small_record_inline_copy.ts";

/** The bits that are zero in an aligned distance between two positions. */
const MISALIGNED = RECORD_ALIGNMENT - 1;

/** The producer's view of its ring: its position, the free space, and the ring's growth. */
export class RingSpace {
  protected readonly words: Int32Array<ArrayBuffer>;
  protected readonly bytes: Uint8Array<ArrayBuffer>;
  /** The memory of `bytes` as 32-bit words, for writing the records' headers. */
  protected readonly headers: Int32Array<ArrayBuffer>;
  protected capacity: number;
  /** Where the next record begins. */
  protected tail: number;
  /**
   * The write position (`tail`) as it was last published to the consumer. The consumer cannot see the records after it
   * yet.
   */
  protected published: number;
  /** The consumer's position, as last read and validated. */
  protected head: number;
  private readonly bytesMax: number;
  /** The requested size of the ring in bytes. While it exceeds `capacity`, the ring grows as soon as it can. */
  private capacityWanted: number;

  constructor(memory: RingMemory, private readonly allocate: (fromBytes: number, toBytes: number) => boolean) {
    const { words, buffer, dataOffset, bytesMax } = memory;
    this.words = words;
    this.bytes = new Uint8Array(buffer, dataOffset, bytesMax);
    this.headers = new Int32Array(buffer, dataOffset, bytesMax / Int32Array.BYTES_PER_ELEMENT);
    this.bytesMax = bytesMax;
    this.capacity = this.capacityWanted = initialCapacity(memory);
    this.tail = this.published = this.head = ownPosition(memory, Word.tail, "tail");
    this.reloadHead();
  }

  /** Makes all records before `tail` visible to the consumer. */
  protected publish(tail: number): void {
    // Invalidate the inline copy of the last small record. Its stamp could otherwise match another record after the
    // positions wrap around.
    this.words[Word.stamp] = 0;
    this.storeTail(tail);
  }

  /** Like `publish`, for a single small record whose bytes begin at the offset `start`. */
  protected publishWithCopy(tail: number, start: number, length: number): void {
    putCopy(this.words, tail, this.headers, start >> 2, length);
    this.storeTail(tail);
  }

  private storeTail(tail: number): void {
    this.tail = this.published = tail;
    Atomics.store(this.words, Word.tail, tail);
  }

  /** Reads the consumer's position anew. */
  protected reloadHead(): void {
    const head = Atomics.load(this.words, Word.head);
    const distance = this.tail - head;
    if (distance >>> 0 > this.capacity || (distance & MISALIGNED) !== 0) {
      throw impossibleDistance("head", distance, this.capacity);
    }
    this.head = head;
  }

  /** Bytes that are free, as far as is known. */
  protected freeSpace(): number {
    return this.capacity - ((this.tail - this.head) | 0);
  }

  /** Returns the number of bytes from the write position to the end of the ring buffer. */
  protected rest(): number {
    return this.capacity - (this.tail & (this.capacity - 1));
  }

  /** Requests that the ring grow to at least `bytes`, up to its maximum. */
  protected wantCapacity(bytes: number): void {
    while (this.capacityWanted < bytes && this.capacityWanted < this.bytesMax) this.capacityWanted *= 2;
  }

  /**
   * Doubles the ring until it has the requested size. It can do so only in every second pass (lap) through the buffer,
   * and only if the bytes from the write position to the buffer's end are free.
   */
  protected grow(): void {
    while (
      this.capacityWanted > this.capacity && (this.tail & this.capacity) === 0 && this.rest() <= this.freeSpace()
    ) {
      const { capacity } = this;
      if (!this.allocate(capacity, capacity * 2)) {
        this.capacityWanted = capacity;
        return;
      }
      this.endLap(Marker.grow);
      this.capacity = capacity * 2;
    }
  }

  /**
   * Writes `marker`, which tells the consumer to skip to the end of the ring buffer. The skipped bytes must be free.
   */
  protected endLap(marker: number): void {
    const { capacity, tail } = this;
    const offset = tail & (capacity - 1);
    this.headers[offset >> 2] = marker;
    this.publish((tail + capacity - offset) | 0);
  }
}
