import { INDIRECT_PROBES_MAX } from "./protocol_limits.ts";

/** A probe that this node makes for another. */
export interface IndirectProbe {
  /** The address of who asked, and the number it goes by there. */
  readonly to: string;
  readonly sequence: number;
  readonly wantsNack: boolean;
  endMs: number;
}

/** Probes for others, bounded, in the order of their ends: all have the same time. */
export class IndirectProbes {
  readonly #bySequence = new Map<number, IndirectProbe>();

  /** When the next ends without an answer. */
  get nextAtMs(): number {
    for (const { endMs } of this.#bySequence.values()) return endMs;
    return Infinity;
  }

  /** Adds one under this node's own number; false when the table is full. */
  add(sequence: number, indirect: IndirectProbe): boolean {
    if (this.#bySequence.size >= INDIRECT_PROBES_MAX) return false;
    this.#bySequence.set(sequence, indirect);
    return true;
  }

  /** Takes out the indirect probe that an answer is for. */
  take(sequence: number): IndirectProbe | undefined {
    const indirect = this.#bySequence.get(sequence);
    if (indirect !== undefined) this.#bySequence.delete(sequence);
    return indirect;
  }

  /** Those whose time is over. */
  takeEnded(nowMs: number): IndirectProbe[] {
    const ended: IndirectProbe[] = [];
    for (const [sequence, indirect] of this.#bySequence) {
      if (indirect.endMs > nowMs) break;
      this.#bySequence.delete(sequence);
      ended.push(indirect);
    }
    return ended;
  }

  extend(lostMs: number): void {
    for (const indirect of this.#bySequence.values()) indirect.endMs += lostMs;
  }
}
