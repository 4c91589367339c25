/**
 * The timeout of one suspicion. It starts at max and shrinks with each independent confirmation c of k expected:
 * max - (max - min) * log(c + 1) / log(k + 1), and never below min. A node that is itself slow receives no
 * confirmations, and so waits longest. Section IV.B of the Lifeguard paper.
 */
export class Suspicion {
  /** The ids of the nodes that suspect the member. */
  readonly #from: Set<string>;
  #startMs: number;

  constructor(
    first: string,
    readonly expected: number,
    private readonly minMs: number,
    private readonly maxMs: number,
    nowMs: number,
  ) {
    this.#from = new Set([first]);
    this.#startMs = nowMs;
  }

  get confirmations(): number {
    return this.#from.size - 1;
  }

  /** When the suspect counts as failed. */
  get endMs(): number {
    if (this.expected === 0) return this.#startMs + this.minMs;
    const share = Math.log(this.confirmations + 1) / Math.log(this.expected + 1);
    return this.#startMs + Math.max(this.minMs, this.maxMs - share * (this.maxMs - this.minMs));
  }

  /** Counts another accuser; false when it was counted already or no more are needed. */
  confirm(from: string): boolean {
    if (this.confirmations >= this.expected || this.#from.has(from)) return false;
    this.#from.add(from);
    return true;
  }

  /** Extends the timeout by `lostMs`, the time for which this process was paused. */
  extend(lostMs: number): void {
    this.#startMs += lostMs;
  }
}
