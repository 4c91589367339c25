/** The time that each job takes. The table is committed, so that every machine selects and orders jobs alike. */
import { appendFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { SECOND } from "../../lib/base/mod.ts";
import { ROOT, RUNS_FOLDER } from "./checkout.ts";

/** The real time of a job, and the processor time of all its processes. */
export interface Cost {
  readonly wallMs: number;
  readonly cpuMs: number;
}

const TABLE = join(ROOT, "test/suite/costs.tsv");
const MEASUREMENTS = join(RUNS_FOLDER, "costs.tsv");
const HEADING = "# job\tseconds\tprocessor seconds\n";
/** The estimate for a job that the table lacks: a typical story. */
const UNKNOWN: Cost = { wallMs: 40 * SECOND, cpuMs: 15 * SECOND };

const costs = readCosts(TABLE);

/** The expected cost of the job with this name. */
export function costOf(name: string): Cost {
  return costs.get(name) ?? UNKNOWN;
}

/** Keeps a measurement for `rewriteCosts`. */
export function recordCost(name: string, cost: Cost): void {
  mkdirSync(RUNS_FOLDER, { recursive: true });
  appendFileSync(MEASUREMENTS, rowOf(name, cost));
}

/** Rewrites the table for these jobs. A job without a measurement keeps its row. */
export function rewriteCosts(names: readonly string[]): void {
  const latest = new Map([...costs, ...readCosts(MEASUREMENTS)]);
  const rows = [...latest].filter(([name]) => names.includes(name)).map(([name, cost]) => rowOf(name, cost));
  writeFileSync(TABLE, HEADING + rows.sort().join(""));
}

function rowOf(name: string, { wallMs, cpuMs }: Cost): string {
  return `${name}\t${Math.ceil(wallMs / SECOND)}\t${Math.ceil(cpuMs / SECOND)}\n`;
}

function readCosts(path: string): Map<string, Cost> {
  const rows = existsSync(path) ? [...readFileSync(path, "utf8").matchAll(/^(.+)\t(\d+)\t(\d+)$/gm)] : [];
  return new Map(
    rows.map(([, name, wall, cpu]) => [name!, { wallMs: Number(wall) * SECOND, cpuMs: Number(cpu) * SECOND }]),
  );
}
