import { INDIRECT_PROBES_MAX } from "./protocol_limits.ts";

/** A probe that this node makes for another. */
export interface IndirectProbe {
  /** The requester's address, and the requester's sequence number for the probe. */
  readonly to: string;
  readonly sequence: number;
  readonly wantsNack: boolean;
  endMs: number;
}

/**
 * A bounded table of the probes that this node runs for other nodes. All have the same timeout, so insertion order is
 * expiry order.
 */
export class IndirectProbes {
  readonly #bySequence = new Map<number, IndirectProbe>();

  /** When the next probe times out. */
  get nextAtMs(): number {
    for (const { endMs } of this.#bySequence.values()) return endMs;
    return Infinity;
  }

  /** Adds a probe under this node's own sequence number. Returns false if the table is full. */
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

  /** Removes and returns the probes that have timed out. */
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
