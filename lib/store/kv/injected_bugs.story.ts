import { expect, test } from "bun:test";
import { IS_SOAK, SOAK_LIMIT_MS } from "../../base/testing/mod.ts";
import { BUGS } from "./testing/injected_bugs.ts";

/** Rare ones are looked for in long runs only. */
const BUGS_TRIED = BUGS.filter(({ seeds }) => IS_SOAK || seeds <= 50);

test.each(BUGS_TRIED)("it is found out when $name", ({ run, inject, seeds }) => {
  const takeBack = inject();
  let seed = 1;
  while (seed <= seeds && isFine(run, seed)) seed++;
  takeBack();
  expect(seed).toBeLessThanOrEqual(seeds);
  // It was the bug, and nothing else.
  run(seed);
}, SOAK_LIMIT_MS);

function isFine(run: (seed: number) => void, seed: number): boolean {
  try {
    run(seed);
    return true;
  } catch {
    return false;
  }
}
