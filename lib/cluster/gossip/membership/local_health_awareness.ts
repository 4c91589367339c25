/**
 * The maximum factor by which a node that detects its own slowness stretches its probe timeouts. It detects crashes
 * that much later.
 */
export const AWARENESS_MAX = 8;

/**
 * How well this node itself keeps up, from 0 (well) to one less than its maximum. Section IV.A of "Lifeguard: Local Health
 * Awareness for More Accurate Failure Detection" (Dadgar, Phillips, Currey 2018) calls it the local health multiplier.
 */
export class Awareness {
  #score = 0;

  constructor(private readonly max: number) {}

  get score(): number {
    return this.#score;
  }

  /**
   * Adjusts the score, where lower is healthier: -1 for an answered probe, +1 for a missed answer or a suspicion of
   * this node.
   */
  apply(delta: number): void {
    this.#score = Math.min(this.max - 1, Math.max(0, this.#score + delta));
  }

  /** Scales a healthy node's duration by the current health score. */
  scale(durationMs: number): number {
    return durationMs * (this.#score + 1);
  }
}
