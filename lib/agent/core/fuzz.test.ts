import { expect, test } from "bun:test";
import { SECOND } from "../../base/mod.ts";
import { seedCount, SOAK_LIMIT_MS } from "../../base/testing/mod.ts";
import { forEachSeed } from "../../base/sim/mod.ts";
import { type Course, Simulation } from "./testing/simulation.ts";

const SEEDS = seedCount(10, 300, 4_000);

/** Runs seeds; a failure shows what happened last. */
function simulate(name: string, course: Course): void {
  let runs = 0;
  forEachSeed({ file: import.meta.path, test: name, count: SEEDS }, (seed) => {
    runs++;
    const simulation = new Simulation(seed, course);
    try {
      simulation.run();
    } catch (error) {
      throw new Error(`${simulation.trace}\n${(error as Error).message}`, { cause: error });
    }
  });
  expect(runs).toBeGreaterThan(0);
}

test("whatever fails, what was asked for is there in the end", () => {
  simulate("whatever fails", { isDisturbed: true, disturbedMs: 90 * SECOND });
}, SOAK_LIMIT_MS);

test("where nothing fails, no change takes instances away that callers need", () => {
  simulate("where nothing fails", { isDisturbed: false, disturbedMs: 60 * SECOND });
}, SOAK_LIMIT_MS);
