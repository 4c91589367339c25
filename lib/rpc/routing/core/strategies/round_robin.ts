import type { StrategyKind } from "./strategy.ts";

/** The turn counter wraps at this value, so that it stays a small integer. */
const TURNS = 2 ** 30;

/** Picks the instances in turn. It starts at a random one, so that callers that start together are not synchronized. */
export const roundRobin: StrategyKind = {
  scope: "subset",
  isBlind: true,
  create(random) {
    let turn = Math.floor(random() * TURNS);
    return { pick: (candidates) => candidates[(turn = (turn + 1) % TURNS) % candidates.length]! };
  },
};
