import { expect, test } from "bun:test";
import { SECOND } from "../../base/mod.ts";
import { BUGS } from "./testing/bugs.ts";
import { StoreStorm } from "./testing/store_storm.ts";

test.each(BUGS)("storms find out when $name", ({ inject, seeds }) => {
  const takeBack = inject();
  const seed = seedThatFails(seeds);
  takeBack();
  expect(seed).toBeLessThanOrEqual(seeds);
  // It was the bug, and nothing else.
  new StoreStorm(seed).run();
}, 120 * SECOND);

/** The first seed from 1 on whose storm finds something; Infinity if none up to `seedMax` does. */
function seedThatFails(seedMax: number): number {
  for (let seed = 1; seed <= seedMax; seed++) {
    try {
      new StoreStorm(seed).run();
    } catch {
      return seed;
    }
  }
  return Infinity;
}
