import type { TrackedInstance } from "../tracked_instance.ts";
import type { Strategy } from "./strategy.ts";

/**
 * Picks the cheaper one of two random candidates. That is nearly as even as looking at all of them, and callers that know
 * the same do not all choose the same one (Mitzenmacher, "The Power of Two Choices in Randomized Load Balancing", 2001).
 */
export class TwoChoices<T extends TrackedInstance> implements Strategy<T> {
  constructor(
    private readonly random: () => number,
    private readonly cost: (instance: TrackedInstance) => number,
  ) {}

  pick(candidates: readonly T[]): T {
    const { length } = candidates;
    const index = Math.floor(this.random() * length);
    const first = candidates[index]!;
    const second = candidates[(index + 1 + Math.floor(this.random() * (length - 1))) % length]!;
    const difference = this.cost(first) - this.cost(second);
    // Break a tie at random in proportion to the instances' weights, because idle instances have the same cost whatever
    // their weights.
    if (difference === 0) return this.random() * (first.share + second.share) < first.share ? first : second;
    return difference < 0 ? first : second;
  }
}
