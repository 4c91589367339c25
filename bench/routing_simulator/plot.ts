import type { Scenario } from "./scenarios.ts";
import type { Figures } from "./simulate.ts";
import type { Column } from "./comparison_table.ts";

/** One diagram: a figure over the load. */
interface Panel {
  readonly title: string;
  readonly ticks: readonly number[];
  readonly isLogarithmic: boolean;
  value(figures: Figures): number;
}

const LATENCY_TICKS = [50, 100, 200, 500, 1000, 2000, 5000];
const PANELS: readonly Panel[] = [
  { title: "p50, ms", ticks: LATENCY_TICKS, isLogarithmic: true, value: ({ p50Ms }) => p50Ms },
  { title: "p99, ms", ticks: LATENCY_TICKS, isLogarithmic: true, value: ({ p99Ms }) => p99Ms },
  { title: "p99.9, ms", ticks: LATENCY_TICKS, isLogarithmic: true, value: ({ p999Ms }) => p999Ms },
  { title: "errors, %", ticks: [0, 10, 20, 30], isLogarithmic: false, value: ({ errors }) => 100 * errors },
  {
    title: "goodput, calls/s",
    ticks: [4000, 7000, 10000, 13000],
    isLogarithmic: false,
    value: ({ goodput }) => goodput,
  },
];
const COLOURS = ["#d00000", "#0072b2", "#56b4e9", "#009e73", "#e69f00", "#cc79a7", "#7b3294", "#8c510a", "#999933"];
const DASHES = ["2 3", "6 3", "10 3 2 3", "1 6"];
const CELL = { width: 320, height: 250, left: 50, top: 30, right: 20, bottom: 45 };
const PER_ROW = 3;

/** The load ramp as an SVG: a diagram for each figure, a line for each strategy. References are black and dashed. */
export function plotOf(ramp: ReadonlyMap<Scenario, Column>): string {
  const names = [...[...ramp.values()][0]!.keys()];
  const strokeOf = (index: number): string =>
    index < COLOURS.length
      ? `stroke="${COLOURS[index]}" stroke-width="${index === 0 ? 3 : 1.2}"`
      : `stroke="#000" stroke-dasharray="${DASHES[index - COLOURS.length]}"`;
  const legend = names.map((name, index) =>
    `<path d="M50 ${26 + 15 * index}h30" ${strokeOf(index)}/><text x="88" y="${30 + 15 * index}">${name}</text>`
  );
  const cells = [...PANELS.map((panel) => panelOf(panel, ramp, names, strokeOf)), legend].map((parts, index) => {
    const x = index % PER_ROW * CELL.width;
    const y = Math.floor(index / PER_ROW) * CELL.height;
    return `<g transform="translate(${x} ${y})">\n${parts.join("\n")}\n</g>`;
  });
  const width = PER_ROW * CELL.width;
  const height = 2 * CELL.height;
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" font-family="sans-serif" font-size="11">
<rect width="${width}" height="${height}" fill="#fff"/>\n${cells.join("\n")}\n</svg>\n`;
}

function panelOf(
  { title, ticks, isLogarithmic, value }: Panel,
  ramp: ReadonlyMap<Scenario, Column>,
  names: readonly string[],
  strokeOf: (index: number) => string,
): string[] {
  const width = CELL.width - CELL.left - CELL.right;
  const height = CELL.height - CELL.top - CELL.bottom;
  const scale = isLogarithmic ? Math.log : (figure: number): number => figure;
  const low = scale(ticks[0]!);
  const high = scale(ticks.at(-1)!);
  const xOf = (step: number): string => (CELL.left + width * step / (ramp.size - 1)).toFixed(1);
  const yOf = (figure: number): string => (CELL.top + height * (1 - (scale(figure) - low) / (high - low))).toFixed(1);
  const below = CELL.top + height;
  const lines = names.map((name, index) => {
    const points = [...ramp.values()].map((column, step) => `${xOf(step)},${yOf(value(column.get(name)!))}`);
    return `<polyline fill="none" ${strokeOf(index)} points="${points.join(" ")}"/>`;
  });
  return [
    `<text x="${CELL.left}" y="18" font-weight="bold">${title}</text>`,
    ...ticks.map((tick) =>
      `<path d="M${CELL.left} ${yOf(tick)}h${width}" stroke="#ddd"/>` +
      `<text x="${CELL.left - 5}" y="${yOf(tick)}" dy="4" text-anchor="end">${tick}</text>`
    ),
    ...[...ramp.keys()].map(({ load }, step) =>
      `<text x="${xOf(step)}" y="${below + 15}" text-anchor="middle">${Math.round(100 * load)}</text>`
    ),
    `<text x="${CELL.left + width / 2}" y="${below + 30}" text-anchor="middle">load, % of the allocation</text>`,
    ...lines.reverse(),
  ];
}
