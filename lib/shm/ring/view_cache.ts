import type { RingMemory } from "../memory/mod.ts";

/**
 * The number of equal parts into which a ring is divided. The views for encoding frames end only at these boundaries,
 * so few views need to be cached.
 */
const PARTS = 8;

/** A byte array and a DataView over the same prefix of the ring buffer. */
export interface RingView {
  readonly bytes: Uint8Array<ArrayBuffer>;
  readonly view: DataView;
}

/**
 * Caches views of the ring's prefixes by their length, because creating a view costs more than encoding a small call.
 */
export class RingViewCache {
  private views: (RingView | undefined)[] = [];
  private capacity = 0;

  constructor(private readonly memory: RingMemory) {}

  /** Rounds `offset` down to the boundary of a part. */
  floor(offset: number, capacity: number): number {
    return offset & -(capacity / PARTS);
  }

  /** Returns the view of [0, endOffset). `endOffset` must be the boundary of a part. */
  at(endOffset: number, capacity: number): RingView {
    if (capacity !== this.capacity) {
      this.capacity = capacity;
      this.views = new Array(PARTS + 1).fill(undefined);
    }
    return this.views[(endOffset * PARTS) / capacity] ??= this.make(endOffset);
  }

  private make(endOffset: number): RingView {
    const { buffer, dataOffset } = this.memory;
    return {
      bytes: new Uint8Array(buffer, dataOffset, endOffset),
      view: new DataView(buffer, dataOffset, endOffset),
    };
  }
}
