import type { TrackedInstance } from "../tracked_instance.ts";
import type { Strategy, StrategyKind } from "./strategy.ts";
import { TwoChoices } from "./two_choices.ts";

/**
 * Prefers this machine, then its zone, then its region, then the fastest of the rest. A call spills over to the next
 * distance only if it would queue here and not there.
 */
export const geographic: StrategyKind = { scope: "nearest", create: (random) => new NearestWithHeadroom(random) };

const FARTHEST = 3;

class NearestWithHeadroom<T extends TrackedInstance> implements Strategy<T> {
  readonly #choices: Strategy<T>;
  #candidates: readonly T[] = [];
  /** The candidates by distance, the nearest first; none is empty. */
  #tiers: T[][] = [];

  constructor(random: () => number) {
    this.#choices = new TwoChoices(random, cost);
  }

  pick(candidates: readonly T[], nowMs: number, keyHash: number): T {
    if (candidates !== this.#candidates) {
      this.#candidates = candidates;
      this.#tiers = [...Map.groupBy(candidates, ({ distance }) => distance).values()]
        .sort((a, b) => a[0]!.distance - b[0]!.distance);
    }
    let nearest: T | undefined;
    for (let index = 0; index < this.#tiers.length; index++) {
      const tier = this.#tiers[index]!;
      const best = tier.length === 1 ? tier[0]! : this.#choices.pick(tier, nowMs, keyHash);
      if (!best.isStrained(nowMs)) return best;
      nearest ??= best;
    }
    return nearest!;
  }
}

function cost(instance: TrackedInstance): number {
  const tripMs = instance.distance === FARTHEST ? instance.latency.meanMs : Math.max(1, instance.tripMs ?? 1);
  return (instance.load / instance.share + 1) * tripMs * instance.penalty;
}
