import { SECOND } from "../../lib/base/mod.ts";
import { OURS } from "./callers.ts";
import { REFERENCES } from "./reference_balancers.ts";
import type { Scenario } from "./scenarios.ts";
import { DEADLINE_MS, type Figures, simulate, type Size } from "./simulate.ts";

/** Prequal's testbed has 100 clients and 100 servers. */
export const TESTBED: Size = { count: 100, warmUpMs: 6 * SECOND, measureMs: 20 * SECOND, seed: 1 };

/** By the name of a strategy or a reference, its figures in one scenario. */
export type Column = ReadonlyMap<string, Figures>;

/** Runs every strategy and every reference in one scenario. */
export function runAll(scenario: Scenario, size: Size = TESTBED): Column {
  return new Map([...OURS, ...REFERENCES].map(([name, makeCaller]) => [name, simulate(scenario, makeCaller, size)]));
}

/** One figure of all runs as a Markdown table: a row for each strategy, a column for each scenario. */
export function tableOf(columns: ReadonlyMap<Scenario, Column>, cell: (figures: Figures) => string): string {
  const row = (cells: readonly string[]): string => `| ${cells.join(" | ")} |`;
  const names = [...OURS.keys(), ...REFERENCES.keys()];
  return [
    row(["", ...[...columns.keys()].map(({ name }) => name)]),
    row(["---", ...[...columns].map(() => "---:")]),
    ...names.map((name) => row([name, ...[...columns.values()].map((column) => cell(column.get(name)!))])),
  ].join("\n");
}

/** Whole milliseconds; "lost" where that share of the calls failed. */
export function msText(ms: number): string {
  return ms >= DEADLINE_MS ? "lost" : ms.toFixed(0);
}
