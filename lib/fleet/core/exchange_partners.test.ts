import { expect, test } from "bun:test";
import { SECOND } from "../../base/mod.ts";
import { RandomTurns } from "./exchange_partners.ts";

test.each([[20, 1, 30], [24, 3, 30], [40, 40, 300]])(
  "after %d records of %d writers, a random member has its turn in %d s",
  (length, writers, seconds) => {
    const turns = new RandomTurns(0);
    turns.onCatchUp(Array.from({ length }, (_, index) => `node-${index % writers}`));
    const taken = [-1, 0, 299, 300].map((later) => turns.take((seconds + later) * SECOND));
    expect(taken).toEqual([false, true, false, true]);
  },
);
