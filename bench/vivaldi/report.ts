/**
 * `make vivaldi-figures`: simulates Cell beside the serf preset from fixed seeds, and writes the tables and the plot into
 * `docs`. `CELL_BENCH_TRACE` names a measured matrix. Without one, the tables of generated topologies alone are written.
 * `docs/internals/benchmarks/round-trips.md` describes the model.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ATTACKS } from "../../lib/vivaldi/testing/attacks.ts";
import {
  detours,
  geographic,
  grid,
  line,
  type Matrix,
  trace,
  twoClusters,
} from "../../lib/vivaldi/testing/topologies.ts";
import { convergencePlot } from "./convergence_plot.ts";
import { type Figures, figuresOf, picksOf, type Preset, type Scenario } from "./simulation_runs.ts";

const DOCS = join(import.meta.dir, "..", "..", "docs");
const NEIGHBOURS = 32;
const GENERATED_NODES = 144;
const STOPS = [10, 25, 50, 100, 250, 500];
const TABLE_STOPS = [100, 500];
const LIAR_SHARES = [0.05, 0.1, 0.2];
/** One: there are 19 scenarios. */
const ATTACK_SEEDS = [1];
const ACCURACY = ["samples", "median error, %", "p90, %", "p99, %", "movement, ms/s"];

function both<T>(of: (preset: Preset) => T): Record<Preset, T> {
  return { Cell: of("Cell"), serf: of("serf") };
}

/** Cell's figure, and serf's in brackets. */
function pair(figure: (preset: Preset) => number): string {
  const text = (value: number): string => value.toFixed(value >= 30 ? 0 : value >= 3 ? 1 : 2);
  return `${text(figure("Cell"))} (${text(figure("serf"))})`;
}

function tableOf(titles: readonly string[], rows: readonly (readonly string[])[]): string {
  const rule = titles.map((_, column) => column === 0 ? "---" : "--:");
  return [titles, rule, ...rows].map((row) => `| ${row.join(" | ")} |`).join("\n");
}

function accuracyRows(name: string, stops: readonly number[], figures: Record<Preset, Figures[]>): string[][] {
  return TABLE_STOPS.map((stop) => {
    const at = (preset: Preset): Figures => figures[preset][stops.indexOf(stop)]!;
    const errors = (["median", "p90", "p99"] as const).map((key) => pair((preset) => 100 * at(preset)[key]));
    return [name, `${stop}`, ...errors, pair((preset) => at(preset).movedMs)];
  });
}

function accuracyOf(name: string, scenario: Scenario): string[][] {
  console.error(`simulating ${name}`);
  return accuracyRows(name, TABLE_STOPS, both((preset) => figuresOf(scenario, preset, TABLE_STOPS)));
}

function picksTable(matrix: Matrix): string {
  console.error("simulating picks");
  const ways = (["estimate", "distance"] as const).flatMap((by) =>
    [10, 100].map((count) => [count, by] as [number, typeof by])
  );
  const picks = both((preset) => picksOf({ matrix, isNoisy: true, seeksNear: true }, preset, 500, ways));
  const rows = ways.map(([count, by], index) => [
    by === "estimate" ? "coordinates and remembered samples" : "coordinates alone",
    `${count}`,
    pair((preset) => 100 * picks[preset][index]!.hits),
    pair((preset) => picks[preset][index]!.extraMs),
  ]);
  return tableOf(["picked by", "candidates", "true nearest, %", "mean extra latency, ms"], rows);
}

function attacksTable(matrix: Matrix): string {
  const mediansOf = (liars?: Scenario["liars"]): string[] => {
    const scenario = { matrix, neighbours: NEIGHBOURS, isNoisy: true, ...(liars && { liars }) };
    const figures = both((preset) => figuresOf(scenario, preset, TABLE_STOPS, ATTACK_SEEDS));
    return TABLE_STOPS.map((_, index) => pair((preset) => 100 * figures[preset][index]!.median));
  };
  const honest = mediansOf();
  const rows = Object.entries(ATTACKS).flatMap(([name, attack]) => {
    console.error(`simulating ${name}`);
    const columns = [honest, ...LIAR_SHARES.map((share) => mediansOf({ share, attack }))];
    return TABLE_STOPS.map((stop, index) => [name, `${stop}`, ...columns.map((column) => column[index]!)]);
  });
  return tableOf(["attack", "samples", "no liars", ...LIAR_SHARES.map((share) => `${100 * share} %`)], rows);
}

function writeMeasured(matrix: Matrix): void {
  const figures = both((preset) => figuresOf({ matrix, neighbours: NEIGHBOURS }, preset, STOPS));
  writeFileSync(join(DOCS, "internals", "vivaldi", "convergence.svg"), convergencePlot(STOPS, figures));
  const tables = {
    accuracy: tableOf(["samples of", ...ACCURACY], [
      ...accuracyRows("32 neighbours", STOPS, figures),
      ...accuracyOf("32 neighbours, noisy", { matrix, neighbours: NEIGHBOURS, isNoisy: true }),
      ...accuracyOf("all nodes, noisy", { matrix, isNoisy: true, seeksNear: true }),
    ]),
    picks: picksTable(matrix),
    attacks: attacksTable(matrix),
  };
  const page = join(DOCS, "internals", "benchmarks", "round-trips.md");
  const marked = /(<!-- (\w+) -->\n)[^]*?(<!-- end of \2 -->)/g;
  const fill = (_: string, start: string, name: keyof typeof tables, end: string) =>
    `${start}\n${tables[name]}\n\n${end}`;
  writeFileSync(page, readFileSync(page, "utf8").replace(marked, fill));
}

function writeGenerated(): void {
  const makers = { line, grid, "two clusters": twoClusters, geographic, "triangle violations": detours };
  const rows = Object.entries(makers).flatMap(([name, make]) =>
    accuracyOf(name, { matrix: make(GENERATED_NODES, 1), neighbours: NEIGHBOURS })
  );
  const world = detours(GENERATED_NODES, 1);
  writeFileSync(
    join(DOCS, "internals", "vivaldi", "simulation.md"),
    `# Network coordinates on generated topologies

\`make vivaldi-figures\` writes this page. [round-trips.md](../benchmarks/round-trips.md#simulation) has the model. Each topology has ${GENERATED_NODES} nodes, and stands in \`lib/vivaldi/testing/topologies.ts\`. The serf preset is in brackets.

## Accuracy with 32 neighbours

${tableOf(["topology", ...ACCURACY], rows)}

## Picks, with triangle violations

${picksTable(world)}

## Median error in percent under attack, geographic

${attacksTable(geographic(GENERATED_NODES, 1))}
`,
  );
}

const measured = trace();
if (measured === undefined) console.error("skipping the measured matrix: CELL_BENCH_TRACE names no file");
else writeMeasured(measured);
writeGenerated();
