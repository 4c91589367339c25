import { expect, test } from "bun:test";
import { seedCount, SOAK_LIMIT_MS } from "../../base/testing/mod.ts";
import { FaultStorm } from "../../raft/core/testing/fault_storm.ts";
import { forEachSeed } from "../../base/sim/mod.ts";
import { StormClients } from "./testing/storm_clients.ts";
import { STORE } from "./testing/store_state_machine.ts";

const SEEDS = seedCount(1, 32, 1_000);

test("in storms, locks have one holder, watches miss nothing, and requests happen once", () => {
  const report = { requests: 0, changes: 0, locks: 0 };
  forEachSeed({ file: import.meta.path, test: "in storms", count: SEEDS }, (seed) => {
    const storm = new FaultStorm(seed, STORE, (group) => new StormClients(group, report));
    try {
      storm.run();
    } catch (error) {
      throw new Error(`${storm.trace}\n${(error as Error).message}`, { cause: error });
    }
  });
  // A single storm may let nothing through.
  if (process.env["CELL_SEED"] === undefined) expect(Math.min(...Object.values(report))).toBeGreaterThan(0);
}, SOAK_LIMIT_MS);
