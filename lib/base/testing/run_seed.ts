import { afterEach, beforeEach } from "bun:test";
import { seededRandom } from "../mod.ts";
import { chooseSeeds } from "../sim/mod.ts";

/** The seed of a test that needs only one. It is fresh in a soak and with CELL_SEEDS, and CELL_SEED replays it. */
export const RUN_SEED: number = chooseSeeds(2).at(-1)!;

/** Gives `Math.random` the same numbers in each test of a file, for tests that count the product's random choices. */
export function eachWithSeededRandom(): void {
  const { random } = Math;
  beforeEach(() => void (Math.random = seededRandom(1)));
  afterEach(() => void (Math.random = random));
}
