import type { RingMemory } from "../memory/mod.ts";

/** A ring is cut into this many parts: frames are encoded in views that end where a part does. */
const PARTS = 8;

/** A range of the ring from its first byte on. */
export interface RingView {
  readonly bytes: Uint8Array<ArrayBuffer>;
  readonly view: DataView;
}

/**
 * Views of the ring's beginnings, by where they end. Making a view costs more than encoding a small call, so each is made
 * once.
 */
export class RingViewCache {
  private views: (RingView | undefined)[] = [];
  private capacity = 0;

  constructor(private readonly memory: RingMemory) {}

  /** The last end of a place at or before `offset`. */
  floor(offset: number, capacity: number): number {
    return offset & -(capacity / PARTS);
  }

  /** The place [0, endOffset), which ends where a part does. */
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
