import type { StrategyKind } from "./strategy.ts";
import { TwoChoices } from "./two_choices.ts";

/** Picks, of two random instances, the one on which this caller has fewer calls in flight relative to its weight. */
export const leastConnections: StrategyKind = {
  scope: "subset",
  create: (random) => new TwoChoices(random, ({ inFlight, share, penalty }) => (inFlight / share + 1) * penalty),
};
