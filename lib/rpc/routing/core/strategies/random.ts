import type { StrategyKind } from "./strategy.ts";

/** Any one, each as likely as the others. */
export const atRandom: StrategyKind = {
  scope: "subset",
  isBlind: true,
  create: (random) => ({ pick: (candidates) => candidates[Math.floor(random() * candidates.length)]! }),
};
