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
  await fc.assert(property, { numRuns: Number(process.env["CELL_SEEDS"] ?? options.count) }).catch((cause: unknown) => {
    throw new Error(`again: CELL_SEED=${RUN_SEED} bun test ${options.file} -t "${options.test}"`, { cause });
  });
}
