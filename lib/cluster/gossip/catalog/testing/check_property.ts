import fc from "fast-check";
import type { SeedOptions } from "../../../../base/sim/mod.ts";

/**
 * Tries a property on as many values as `count` says, CELL_SEEDS where that is set. Throws the smallest value that breaks it,
 * with the command that replays it.
 */
export function checkProperty<Values>(options: Omit<SeedOptions, "regressions">, property: fc.IProperty<Values>): void {
  const details = fc.check(property, { numRuns: Number(process.env["CELL_SEEDS"] ?? options.count) });
  if (!details.failed && details.numRuns > 0) return;
  const command = `CELL_SEED=${details.seed} bun test ${options.file} -t "${options.test}"`;
  throw new Error(`${fc.defaultReportMessage(details)}\nagain: ${command}`);
}
