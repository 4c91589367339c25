import { CellError } from "../../base/mod.ts";
import {
  createSharedMemory,
  type Credentials,
  openSharedMemory,
  receiveMemfd,
  type SharedMemory,
  type SharedMemoryHandle,
  type SharedMemoryKind,
} from "../../host/sys/mod.ts";
import { CONTROL_BYTES, RING_BYTES_INITIAL, RING_BYTES_MAX, RING_WORDS, segmentBytes } from "./layout.ts";
import type { RingMemory } from "./ring_memory.ts";

/** A ring's direction: 0 carries from the client to the server, 1 from the server to the client. */
export type RingIndex = 0 | 1;

/** The memory of one connection: a control page and two rings, mapped by both sides. */
export class Segment {
  private constructor(private readonly memory: SharedMemory, private readonly ringBytesMax: number) {}

  /**
   * Creates a segment whose rings may grow to `ringBytesMax`, and allocates their initial memory. Throws
   * INVALID_ARGUMENT for an invalid size, and the errors of `createSharedMemory`, chiefly RESOURCE_EXHAUSTED.
   */
  static create(ringBytesMax: number, kind?: SharedMemoryKind): Segment {
    verifyRingBytesMax(ringBytesMax);
    return Segment.over(createSharedMemory(segmentBytes(ringBytesMax), kind), ringBytesMax);
  }

  /**
   * Opens a segment that a peer has created with the same `ringBytesMax`. Throws INVALID_ARGUMENT for an invalid size,
   * and like `openSharedMemory` for an invalid handle.
   */
  static open(handle: SharedMemoryHandle, ringBytesMax: number, peer: Credentials): Segment {
    verifyRingBytesMax(ringBytesMax);
    return new Segment(openSharedMemory(handle, segmentBytes(ringBytesMax), peer), ringBytesMax);
  }

  /** Like `open`, for a descriptor that the peer has sent. The descriptor stays the caller's. */
  static receive(fd: number, ringBytesMax: number): Segment {
    verifyRingBytesMax(ringBytesMax);
    return new Segment(receiveMemfd(fd, segmentBytes(ringBytesMax)), ringBytesMax);
  }

  /** Creates a segment in existing memory of the right size. Releases the memory if the initial allocation fails. */
  static over(memory: SharedMemory, ringBytesMax: number): Segment {
    const segment = new Segment(memory, ringBytesMax);
    try {
      memory.allocate(0, CONTROL_BYTES + RING_BYTES_INITIAL);
      memory.allocate(segment.#dataOffset(1), RING_BYTES_INITIAL);
    } catch (error) {
      memory.release();
      throw error;
    }
    return segment;
  }

  /** The handle with which the peer opens the segment. */
  get handle(): SharedMemoryHandle {
    return this.memory.handle;
  }

  /** The memory of one direction. */
  ring(index: RingIndex): RingMemory {
    const { buffer } = this.memory;
    return {
      words: new Int32Array(buffer, index * RING_WORDS * Int32Array.BYTES_PER_ELEMENT, RING_WORDS),
      buffer,
      dataOffset: this.#dataOffset(index),
      bytesMax: this.ringBytesMax,
    };
  }

  /**
   * Allocates a ring's memory from `fromBytes` to `toBytes` before it grows. Returns false if memory is short or the
   * segment was released.
   */
  allocateRing(index: RingIndex, fromBytes: number, toBytes: number): boolean {
    try {
      this.memory.allocate(this.#dataOffset(index) + fromBytes, toBytes - fromBytes);
      return true;
    } catch (error) {
      if (error instanceof CellError && EXPECTED.has(error.code)) return false;
      throw error;
    }
  }

  /**
   * Removes the segment's name, if it has one. Either side calls it once both have mapped the segment, or never will.
   */
  unlink(): void {
    this.memory.unlink();
  }

  /** Releases this side's mapping. Existing views from `ring` then read zeros. Idempotent. */
  release(): void {
    this.memory.release();
  }

  #dataOffset(index: RingIndex): number {
    return CONTROL_BYTES + index * this.ringBytesMax;
  }
}

/** The errors of `allocate` that are not bugs. */
const EXPECTED: ReadonlySet<string> = new Set(["RESOURCE_EXHAUSTED", "FAILED_PRECONDITION"]);

/** Validates a ring size, which may come from the peer. */
function verifyRingBytesMax(ringBytesMax: number): void {
  const isPowerOfTwo = Number.isInteger(Math.log2(ringBytesMax));
  if (isPowerOfTwo && ringBytesMax >= RING_BYTES_INITIAL && ringBytesMax <= RING_BYTES_MAX) return;
  throw new CellError(
    "INVALID_ARGUMENT",
    `sharing memory: expected rings of a power of two from ${RING_BYTES_INITIAL} to ${RING_BYTES_MAX} bytes, ` +
      `found ${ringBytesMax}`,
  );
}
