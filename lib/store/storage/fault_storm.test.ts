import { expect, test } from "bun:test";
import { seedCount, SOAK_LIMIT_MS } from "../../base/testing/mod.ts";
import { forEachSeed } from "../../base/sim/mod.ts";
import { FaultStorm } from "./testing/fault_storm.ts";

const SEEDS = seedCount(10, 400, 4_000);

test("whatever fails, what was reported as durable is there, and damage is never read as data", () => {
  let durableCount = 0;
  forEachSeed({ file: import.meta.path, test: "whatever fails", count: SEEDS }, (seed) => {
    const storm = new FaultStorm(seed);
    storm.run();
    durableCount += storm.durableCount;
  });
  if (process.env["CELL_SEED"] === undefined) expect(durableCount).toBeGreaterThan(SEEDS);
}, SOAK_LIMIT_MS);
