import type { TrackedInstance } from "../tracked_instance.ts";
import type { StrategyKind } from "./strategy.ts";
import { TwoChoices } from "./two_choices.ts";

/** Spare CPU and memory are rounded to tenths, with a minimum of one tenth, so that small differences do not matter. */
const STEPS = 10;

/** Picks, of two random instances, the one that reports less load: calls in flight from all callers, CPU and memory. */
export const leastLoaded: StrategyKind = {
  scope: "subset",
  needsUsage: true,
  create: (random) => new TwoChoices(random, cost),
};

function cost(instance: TrackedInstance): number {
  const spare = Math.max(1, Math.round(STEPS * (1 - Math.max(instance.cpu, instance.memory))));
  return (instance.load / instance.share + 1) * instance.penalty / spare;
}
