import { expect, test } from "bun:test";
import { BUGS } from "./testing/injected_bugs.ts";
import { FaultStorm } from "./testing/fault_storm.ts";

test.each(BUGS)("storms find out when $name", ({ inject, seeds }) => {
  const takeBack = inject();
  const seed = seedThatFails(seeds);
  takeBack();
  expect(seed).toBeLessThanOrEqual(seeds);
  // It was the bug, and nothing else.
  new FaultStorm(seed).run();
});

/** The first seed from 1 on whose storm finds something; Infinity if none up to `seedMax` does. */
function seedThatFails(seedMax: number): number {
  for (let seed = 1; seed <= seedMax; seed++) {
    try {
      new FaultStorm(seed).run();
    } catch {
      return seed;
    }
  }
  return Infinity;
}
