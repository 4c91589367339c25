import * as fc from "fast-check";
import type { SeedOptions } from "../../../../base/sim/mod.ts";
import { RUN_SEED } from "../../../../base/testing/mod.ts";

/**
 * Tries a property on as many values as `count` says, CELL_SEEDS where that is set. Throws the smallest value that breaks it,
 * with the command that replays it.
 */
export async function checkProperty<Values>(
  options: Omit<SeedOptions, "regressions">,
  property: fc.Property<Values>,
): Promise<void> {
  const numRuns = Number(process.env["CELL_SEEDS"] ?? options.count);
  // Without a run, every property would hold.
  if (!(numRuns >= 1)) throw new Error(`CELL_SEEDS: expected a count of at least 1, found ${numRuns}`);
  await fc.assert(property, { numRuns }).catch((cause: unknown) => {
    throw new Error(`again: CELL_SEED=${RUN_SEED} bun test ${options.file} -t "${options.test}"`, { cause });
  });
}
