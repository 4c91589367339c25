/**
 * `make routing-figures`: simulates every strategy in every scenario from fixed seeds, and writes the tables and the plot
 * into `docs/internals/routing`. Its `simulation.md` describes the model.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { plotOf } from "./plot.ts";
import { FAULTS, RAMP, type Scenario, TARGET_LOADS, UNIFORM } from "./scenarios.ts";
import type { Figures } from "./simulate.ts";
import { type Column, msText, runAll, tableOf } from "./comparison_table.ts";

const DOCS = join(import.meta.dir, "..", "..", "docs", "internals", "routing");
/** The tables between these two lines of the page are replaced. */
const MARKED = /(<!-- simulation -->\n)[^]*(<!-- end of simulation -->)/;
/** The figures that get tables. The plot also has the p50, the p99.9 and the goodput. */
const FIGURES: { readonly [title: string]: (figures: Figures) => string } = {
  "p99, ms": ({ p99Ms }) => msText(p99Ms),
  "Errors, %": ({ errors }) => (100 * errors).toFixed(2),
};

function run(scenarios: readonly Scenario[]): Map<Scenario, Column> {
  return new Map(scenarios.map((scenario) => {
    console.error(`simulating ${scenario.name}`);
    return [scenario, runAll(scenario)];
  }));
}

const ramp = run(RAMP);
const loads = new Map([...ramp, ...run(TARGET_LOADS)].sort(([a], [b]) => a.load - b.load));
const faults = run([UNIFORM, ...FAULTS]);
const tablesOf = (cell: (figures: Figures) => string): string =>
  `${tableOf(loads, cell)}\n\n${tableOf(faults, cell)}\n`;

const page = join(DOCS, "simulation.md");
const sections = Object.entries(FIGURES).map(([title, cell]) => `\n## ${title}\n\n${tablesOf(cell)}`).join("");
writeFileSync(page, readFileSync(page, "utf8").replace(MARKED, `$1${sections}\n$2`));
writeFileSync(join(DOCS, "simulation.svg"), plotOf(ramp));
