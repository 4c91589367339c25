import { type GrowableBuffer, KIB } from "../../base/mod.ts";
import { Marker, RECORD_HEADER_BYTES, recordBytes, type RingMemory, Word } from "../memory/mod.ts";
import { COPY_BYTES_MAX } from "./small_record_inline_copy.ts";
import { RingViewCache } from "./view_cache.ts";
import { RingSpace } from "./free_space.ts";
import { RingFrameWriter } from "./frame_writer.ts";

/**
 * The contiguous free space needed to encode a frame directly in the ring. Nearly every small call fits, so frames
 * rarely spill to the heap. Ending a lap this much early wastes 3 % of the smallest ring.
 */
export const IN_PLACE_BYTES_MIN = 1 * KIB;
/**
 * A message larger than a quarter of the ring is sent in pieces of at most this size, so that the consumer copies one
 * while the producer writes the next.
 */
export const PIECE_BYTES_MAX = 64 * KIB;
/**
 * The maximum number of unpublished bytes in a burst, so that the consumer can work while more records are produced.
 */
export const BATCH_BYTES_MAX = 4 * KIB;

/** Puts records into a ring. The peer may write anything anywhere: its position is checked whenever it is read. */
export class RingProducer extends RingSpace {
  /** Bytes that were ever committed. */
  committedBytes = 0;
  private readonly ringWriter = new RingFrameWriter();
  private readonly views: RingViewCache;
  private waits = false;
  /** The next batch is published when it has this many bytes: as many as the batches before it in this burst. */
  private batchBytes = 0;

  /** `allocate` is asked before the ring grows; when it gives false the ring stays as it is. */
  constructor(memory: RingMemory, allocate: (fromBytes: number, toBytes: number) => boolean) {
    super(memory, allocate);
    this.views = new RingViewCache(memory);
    this.findPlace();
  }

  /** Frames are encoded here: in the ring itself where there is a place, else in the heap. Always the same object. */
  get writer(): GrowableBuffer {
    return this.ringWriter;
  }

  /** Committed bytes that wait for space. */
  get queuedBytes(): number {
    const writer = this.ringWriter;
    return writer.inPlace ? 0 : writer.start - writer.sent;
  }

  /**
   * The bytes written since the last commit become one record, or wait in the heap when there is no space. The first record of
   * a burst is published at once. The others follow in batches that double, because each publication takes a cache line from
   * the consumer; `endBurst` publishes the last one. Throws INVALID_ARGUMENT when the consumer's position makes no sense.
   */
  commit(): void {
    const writer = this.ringWriter;
    const { start } = writer;
    const length = writer.length - start;
    if (length <= 0) return;
    this.committedBytes += length;
    if (!writer.inPlace) return this.commitHeap(length);
    this.headers[(start - RECORD_HEADER_BYTES) >> 2] = length;
    const tail = this.tail = (this.tail + recordBytes(length)) | 0;
    const heldBytes = (tail - this.published) | 0;
    if (heldBytes >= this.batchBytes) {
      if (this.batchBytes === 0 && length <= COPY_BYTES_MAX) this.publishWithCopy(tail, start, length);
      else this.publish(tail);
      this.batchBytes = Math.min(this.batchBytes + heldBytes, BATCH_BYTES_MAX);
    }
    const next = (start + recordBytes(length)) | 0;
    if (length <= this.capacity >> 2 && next + IN_PLACE_BYTES_MIN <= writer.bytes.length) {
      writer.start = writer.length = next;
    } else this.settle(length);
  }

  /** Moves as many queued bytes into the ring as fit, and returns whether it moved any. Throws like `commit`. */
  flush(): boolean {
    const writer = this.ringWriter;
    if (writer.inPlace || writer.sent === writer.start) return false;
    this.stopWaiting();
    const moved = this.moveQueue();
    // Skip `settle` while a frame is partly encoded, because it may switch or compact the buffer that the encoder is
    // writing to.
    if (writer.length === writer.start) this.settle(0);
    return moved;
  }

  /** Ends a burst, and publishes its remaining records. */
  endBurst(): void {
    this.batchBytes = 0;
    this.publishHeld();
  }

  /**
   * Whether the consumer sleeps and must be woken; clears its flag. Call it after `endBurst` and `flush`, and
   * periodically in a long burst.
   */
  takeWake(): boolean {
    const { words } = this;
    return Atomics.load(words, Word.consumerSleeps) !== 0 && Atomics.exchange(words, Word.consumerSleeps, 0) !== 0;
  }

  /**
   * Requests a wake-up when there is space for the queued bytes. Returns false if nothing is queued or there is space
   * already.
   */
  waitForSpace(): boolean {
    if (this.queuedBytes === 0) return false;
    this.waits = true;
    Atomics.store(this.words, Word.producerWaits, 1);
    // Load `head` only after storing the flag, because the consumer loads the flag after storing `head`.
    this.reloadHead();
    if (this.freeSpace() < this.spaceNeeded()) return true;
    this.stopWaiting();
    return false;
  }

  private publishHeld(): void {
    if (this.tail !== this.published) this.publish(this.tail);
  }

  private stopWaiting(): void {
    if (!this.waits) return;
    this.waits = false;
    Atomics.store(this.words, Word.producerWaits, 0);
  }

  private commitHeap(length: number): void {
    const writer = this.ringWriter;
    writer.start = writer.length;
    if (length > this.capacity >> 2) this.wantCapacity(length * 4);
    this.moveQueue();
    this.settle(length);
  }

  /**
   * Decides whether the next frame is encoded in the ring or in the heap, after a message of `length` bytes. Call it
   * only between two frames.
   */
  private settle(length: number): void {
    const writer = this.ringWriter;
    // The consumer can free space only by reading published records.
    this.publishHeld();
    if (!writer.inPlace && writer.sent < writer.start) return writer.compact();
    const isLarge = length > this.capacity >> 2;
    if (isLarge) this.wantCapacity(length * 4);
    // After a large message, encode the next one in the heap. It is likely to be as large, and would outgrow its place
    // in the ring.
    if (isLarge || !this.findPlace()) writer.enterHeap();
  }

  /** Points the writer into the ring for the next frame. Returns false if there is not enough space. */
  private findPlace(): boolean {
    this.grow();
    if (this.enterRing()) return true;
    this.reloadHead();
    if (this.enterRing()) return true;
    const rest = this.rest();
    if (rest < IN_PLACE_BYTES_MIN && this.views.floor(this.freeSpace() - rest, this.capacity) >= IN_PLACE_BYTES_MIN) {
      this.endLap(Marker.wrap);
      return this.enterRing();
    }
    this.wantCapacity(this.capacity * 2);
    return false;
  }

  /** Points the writer at `tail` if the known contiguous free space there is large enough. */
  private enterRing(): boolean {
    const { capacity } = this;
    const offset = this.tail & (capacity - 1);
    const used = (this.tail - this.head) | 0;
    const endOffset = used <= offset ? capacity : this.views.floor(offset + capacity - used, capacity);
    if (endOffset - offset < IN_PLACE_BYTES_MIN) return false;
    const place = this.views.at(endOffset, capacity);
    this.ringWriter.enterRing(place.bytes, place.view, offset + RECORD_HEADER_BYTES);
    return true;
  }

  /** Returns the size of the next record to be made from the queued bytes, including its header. */
  private pieceBytes(): number {
    const quarter = this.capacity >> 2;
    const queued = this.queuedBytes;
    const length = queued <= quarter - RECORD_HEADER_BYTES
      ? queued
      : Math.min(PIECE_BYTES_MAX, quarter) - RECORD_HEADER_BYTES;
    return recordBytes(length);
  }

  /**
   * Returns the minimum free space that is worth a record. It is at most an eighth of the ring, so it always becomes
   * available.
   */
  private spaceNeeded(): number {
    return Math.min(this.rest(), this.pieceBytes(), this.capacity >> 3);
  }

  private moveQueue(): boolean {
    const writer = this.ringWriter;
    const { tail } = this;
    while (writer.sent < writer.start) {
      this.grow();
      const wanted = this.pieceBytes();
      if (this.freeSpace() < wanted) this.reloadHead();
      const freeBytes = this.freeSpace();
      const rest = this.rest();
      if (freeBytes < this.spaceNeeded()) {
        this.wantCapacity(this.capacity * 2);
        break;
      }
      if (rest < wanted && (rest < this.capacity >> 3 || wanted <= freeBytes - rest)) this.endLap(Marker.wrap);
      else this.putPiece(Math.min(wanted, rest, freeBytes));
    }
    return this.tail !== tail;
  }

  /** Copies as much of the queue as one record of `pieceBytes` holds, header and padding included. */
  private putPiece(pieceBytes: number): void {
    const writer = this.ringWriter;
    const { sent } = writer;
    const length = Math.min(pieceBytes - RECORD_HEADER_BYTES, writer.start - sent);
    const offset = this.tail & (this.capacity - 1);
    this.bytes.set(writer.bytes.subarray(sent, sent + length), offset + RECORD_HEADER_BYTES);
    this.headers[offset >> 2] = length;
    writer.sent = sent + length;
    this.publish((this.tail + recordBytes(length)) | 0);
  }
}
