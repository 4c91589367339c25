/** `make near-figure`: simulates a day with `near` on the measured matrix, and writes the plot of `docs/cluster/near.md`. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { meanOverCalls, simulateGlobe } from "../../lib/agent/autoscaler/core/testing/globe_simulation.ts";
import { DAY, HOUR } from "../../lib/base/mod.ts";
import { dayScenario } from "./scenario.ts";

const LINES = [
  { figure: "keptMs", label: "without near", colour: "#0072b2" },
  { figure: "nearMs", label: "with near", colour: "#d00000" },
  { figure: "bestMs", label: "best placement", colour: "#555" },
] as const;
const SIZE = { width: 720, height: 290 };
const AREA = { left: 45, top: 30, width: 530, height: 220 };
const TICK_MS = 25;

const scenario = dayScenario();
if (!scenario.isMeasured) throw new Error("the plot needs a measured matrix: CELL_BENCH_TRACE names no file");
const run = simulateGlobe(scenario);

const tickCount = Math.ceil(Math.max(...run.samples.map(({ keptMs }) => keptMs)) / TICK_MS);
const bottom = AREA.top + AREA.height;
const xOf = (atMs: number): string => (AREA.left + AREA.width * atMs / DAY).toFixed(1);
const yOf = (rttMs: number): string => (bottom - AREA.height * rttMs / (tickCount * TICK_MS)).toFixed(1);
const parts = [
  `<rect width="${SIZE.width}" height="${SIZE.height}" fill="#fff"/>`,
  `<text x="${AREA.left}" y="18" font-weight="bold">mean round trip of a call in ms, with as many replicas</text>`,
  ...Array.from({ length: tickCount + 1 }, (_, tick) => tick * TICK_MS).map((rttMs) =>
    `<path d="M${AREA.left} ${yOf(rttMs)}h${AREA.width}" stroke="#ddd"/>` +
    `<text x="${AREA.left - 5}" y="${yOf(rttMs)}" dy="4" text-anchor="end">${rttMs}</text>`
  ),
  ...[0, 6, 12, 18, 24].map((hour) =>
    `<text x="${xOf(hour * HOUR)}" y="${bottom + 16}" text-anchor="middle">${hour}</text>`
  ),
  `<text x="${xOf(DAY / 2)}" y="${bottom + 32}" text-anchor="middle">hour of the day</text>`,
  ...LINES.map(({ figure, label, colour }, index) => {
    const points = run.samples.map((sample) => `${xOf(sample.atMs)},${yOf(sample[figure])}`).join(" ");
    const text = `${label}: ${meanOverCalls(run, figure).toFixed(1)}`;
    return `<polyline fill="none" stroke="${colour}" stroke-width="2" points="${points}"/>` +
      `<text x="${AREA.left + AREA.width + 10}" y="${bottom - 60 + 20 * index}" fill="${colour}">${text}</text>`;
  }),
];
writeFileSync(
  join(import.meta.dir, "../../docs/internals/near/day.svg"),
  `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${SIZE.width} ${SIZE.height}" font-family="sans-serif" ` +
    `font-size="12">\n${parts.join("\n")}\n</svg>\n`,
);
