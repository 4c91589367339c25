import type { TrackedInstance } from "../tracked_instance.ts";
import { NOISE_MS } from "../latency_estimate.ts";
import type { StrategyKind } from "./strategy.ts";
import { TwoChoices } from "./two_choices.ts";

/**
 * Picks, of two random instances, the one with the lower product of peak latency and this caller's calls in flight
 * ("peak EWMA").
 */
export const fastest: StrategyKind = {
  scope: "subset",
  learnsByTrial: true,
  create: (random) => new TwoChoices(random, cost),
};

function cost({ latency, inFlight, penalty, share }: TrackedInstance): number {
  return (latency.peakMs + NOISE_MS) * (inFlight / share + 1) * penalty;
}
