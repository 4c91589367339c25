import type { StrategyKind } from "./strategy.ts";

/** Picks an instance uniformly at random. */
export const atRandom: StrategyKind = {
  scope: "subset",
  isBlind: true,
  create: (random) => ({ pick: (candidates) => candidates[Math.floor(random() * candidates.length)]! }),
};
