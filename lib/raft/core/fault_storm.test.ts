import { expect, test } from "bun:test";
import { seedCount, SOAK_LIMIT_MS } from "../../base/testing/mod.ts";
import { forEachSeed } from "../../base/sim/mod.ts";
import { DIGEST_MACHINE } from "./testing/digest_state_machine.ts";
import { FaultStorm } from "./testing/fault_storm.ts";

const SEEDS = seedCount(10, 200, 5_000);

test("whatever fails, nothing is lost or read too old, and in the end everybody has everything", () => {
  const sum = { writes: 0, reads: 0 };
  forEachSeed({ file: import.meta.path, test: "whatever fails", count: SEEDS }, (seed) => {
    const storm = new FaultStorm(seed, DIGEST_MACHINE);
    try {
      const { writes, reads } = storm.run();
      sum.writes += writes;
      sum.reads += reads;
    } catch (error) {
      throw new Error(`${storm.trace}\n${(error as Error).message}`, { cause: error });
    }
  });
  // A single storm may let nothing through.
  if (process.env["CELL_SEED"] === undefined) expect(Math.min(sum.writes, sum.reads)).toBeGreaterThan(SEEDS);
}, SOAK_LIMIT_MS);
