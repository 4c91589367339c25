import { existsSync, readFileSync } from "node:fs";
import { resolve } from "node:path";
import { seededRandom } from "../../base/mod.ts";

/** Round trips in milliseconds between all pairs of nodes. */
export type Matrix = readonly (readonly number[])[];

/** 490 PlanetLab nodes (github.com/uofa-rzhu3/NetLatency-Data, MIT), or any other matrix of tab-separated numbers. */
const TRACE = process.env["CELL_BENCH_TRACE"] ?? resolve(import.meta.dir, "../../../../shared/data/planetlab-1.tsv");

/** The measured matrix; undefined where its file is absent. */
export function trace(): Matrix | undefined {
  if (!existsSync(TRACE)) return undefined;
  return readFileSync(TRACE, "utf8").trim().split("\n").map((line) => line.trim().split(/\s+/).map(Number));
}

/** A symmetric matrix. `rttMs` is asked once for each pair, with the smaller node first. */
export function matrixOf(nodes: number, rttMs: (a: number, b: number) => number): Matrix {
  const rows = Array.from({ length: nodes }, () => Array.from({ length: nodes }, () => 0));
  for (let a = 0; a < nodes; a++) for (let b = a + 1; b < nodes; b++) rows[a]![b] = rows[b]![a] = rttMs(a, b);
  return rows;
}

/** Nodes in a row, 10 ms apart. */
export function line(nodes: number): Matrix {
  return matrixOf(nodes, (a, b) => 10 * (b - a));
}

/** A square, with 10 ms between rows and between columns. */
export function grid(nodes: number): Matrix {
  const side = Math.floor(Math.sqrt(nodes));
  return matrixOf(nodes, (a, b) => 10 * Math.hypot(a % side - b % side, Math.floor(a / side) - Math.floor(b / side)));
}

/** Two sites: 1 ms within each, and 10 ms more between them. */
export function twoClusters(nodes: number): Matrix {
  return matrixOf(nodes, (a, b) => (a <= nodes / 2) === (b <= nodes / 2) ? 1 : 11);
}

/** A circle with a radius of 100 ms. Node 0 is 200 ms from all others, which only a height explains. */
export function circle(nodes: number): Matrix {
  return matrixOf(nodes, (a, b) => a === 0 ? 200 : 200 * Math.sin(Math.PI * (b - a) / nodes));
}

/** No geometry at all: each round trip is drawn from a normal distribution of 100 ms with a deviation of 10 ms. */
export function shapeless(nodes: number, seed: number): Matrix {
  const random = seededRandom(seed);
  return matrixOf(nodes, () => 100 + 10 * Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random()));
}

/** Nodes around 12 cities on a globe, 300 ms between antipodes, behind access links of 0.5 to 20 ms. */
export function geographic(nodes: number, seed: number): Matrix {
  const random = seededRandom(seed);
  const cities = Array.from({ length: 12 }, () => [2 * random() - 0.9, 2 * Math.PI * random()] as const);
  const places = Array.from({ length: nodes }, () => {
    const [latitude, longitude] = cities[Math.floor(random() * cities.length)]!;
    const north = latitude + 0.2 * (random() - 0.5);
    const east = longitude + 0.2 * (random() - 0.5);
    return { north, east, accessMs: 0.5 * 40 ** random() };
  });
  return matrixOf(nodes, (one, other) => {
    const a = places[one]!;
    const b = places[other]!;
    const cosine = Math.sin(a.north) * Math.sin(b.north) +
      Math.cos(a.north) * Math.cos(b.north) * Math.cos(a.east - b.east);
    return 300 * Math.acos(Math.min(1, cosine)) / Math.PI + a.accessMs + b.accessMs;
  });
}

/** `geographic` with triangle violations: every route is up to 20 % longer, and one in ten 1.5 to 3 times as long. */
export function detours(nodes: number, seed: number): Matrix {
  const direct = geographic(nodes, seed);
  const random = seededRandom(~seed);
  return matrixOf(nodes, (a, b) => direct[a]![b]! * (random() < 0.1 ? 1.5 + 1.5 * random() : 1 + 0.2 * random()));
}
