import type { TrackedInstance } from "../tracked_instance.ts";
import type { StrategyKind } from "./strategy.ts";
import { TwoChoices } from "./two_choices.ts";

/** Spare CPU and memory count in tenths, and as one at least: small differences are no reason to avoid an instance. */
const STEPS = 10;

/** Of two random instances, the one that reports less: calls in flight of all its callers, CPU and memory. */
export const leastLoaded: StrategyKind = {
  scope: "subset",
  needsUsage: true,
  create: (random) => new TwoChoices(random, cost),
};

function cost(instance: TrackedInstance): number {
  const spare = Math.max(1, Math.round(STEPS * (1 - Math.max(instance.cpu, instance.memory))));
  return (instance.load / instance.share + 1) * instance.penalty / spare;
}
