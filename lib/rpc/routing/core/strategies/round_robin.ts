import type { StrategyKind } from "./strategy.ts";

/** The count of turns starts again here, so that it stays a small integer. */
const TURNS = 2 ** 30;

/** One after the other, from a random one on, so that callers that start together do not march in step. */
export const roundRobin: StrategyKind = {
  scope: "subset",
  isBlind: true,
  create(random) {
    let turn = Math.floor(random() * TURNS);
    return { pick: (candidates) => candidates[(turn = (turn + 1) % TURNS) % candidates.length]! };
  },
};
