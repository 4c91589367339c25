import { expect, test } from "bun:test";
import { IS_SOAK, SOAK_LIMIT_MS } from "../../base/testing/mod.ts";
import { BUGS } from "./testing/injected_bugs.ts";
import { DIGEST_MACHINE } from "./testing/digest_state_machine.ts";
import { FaultStorm } from "./testing/fault_storm.ts";

/** Rare ones are looked for in long runs only. */
const BUGS_TRIED = BUGS.filter(({ seeds }) => IS_SOAK || seeds <= 100);

test.each(BUGS_TRIED)("storms find out when $name", ({ inject, seeds }) => {
  const takeBack = inject();
  const seed = seedThatFails(seeds);
  takeBack();
  expect(seed).toBeLessThanOrEqual(seeds);
  // It was the bug, and nothing else.
  new FaultStorm(seed, DIGEST_MACHINE).run();
}, SOAK_LIMIT_MS);

/** The first seed from 1 on whose storm breaks something; Infinity if none up to `seedMax` does. */
function seedThatFails(seedMax: number): number {
  for (let seed = 1; seed <= seedMax; seed++) {
    try {
      new FaultStorm(seed, DIGEST_MACHINE).run();
    } catch {
      return seed;
    }
  }
  return Infinity;
}
