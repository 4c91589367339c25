import type { Figures, Preset } from "./simulation_runs.ts";

const PANELS = [
  { title: "median error, %", ticks: [5, 10, 20, 50, 100], value: ({ median }: Figures) => 100 * median },
  { title: "p90 error, %", ticks: [20, 50, 100, 200, 500], value: ({ p90 }: Figures) => 100 * p90 },
  { title: "p99 error, %", ticks: [100, 300, 1000, 3000, 10_000], value: ({ p99 }: Figures) => 100 * p99 },
  { title: "movement, ms a second", ticks: [0.03, 0.3, 3, 30], value: ({ movedMs }: Figures) => movedMs },
];
const COLOURS: Record<Preset, string> = { Cell: "#d00000", serf: "#0072b2" };
const PANEL = { width: 240, height: 230 };
const AREA = { left: 45, top: 30, width: 180, height: 160 };

/** The figures over the number of samples as an SVG. Both axes are logarithmic. */
export function convergencePlot(stops: readonly number[], figures: Record<Preset, readonly Figures[]>): string {
  const xOf = (samples: number): string => (AREA.left + AREA.width * shareOf(samples, stops)).toFixed(1);
  const bottom = AREA.top + AREA.height;
  const panels = PANELS.flatMap(({ title, ticks, value }, index) => {
    const yOf = (figure: number): string => (bottom - AREA.height * shareOf(figure, ticks)).toFixed(1);
    return [
      `<g transform="translate(${index * PANEL.width})">`,
      `<text x="${AREA.left}" y="18" font-weight="bold">${title}</text>`,
      ...ticks.map((tick) =>
        `<path d="M${AREA.left} ${yOf(tick)}h${AREA.width}" stroke="#ddd"/>` +
        `<text x="${AREA.left - 5}" y="${yOf(tick)}" dy="4" text-anchor="end">${tick}</text>`
      ),
      ...stops.map((stop) => `<text x="${xOf(stop)}" y="${bottom + 15}" text-anchor="middle">${stop}</text>`),
      `<text x="${AREA.left + AREA.width / 2}" y="${bottom + 30}" text-anchor="middle">samples a node</text>`,
      ...Object.entries(figures).map(([preset, all]) => {
        const colour = COLOURS[preset as Preset];
        const points = all.map((one, step) => `${xOf(stops[step]!)},${yOf(value(one))}`).join(" ");
        return `<polyline fill="none" stroke="${colour}" stroke-width="2" points="${points}"/>` +
          `<text x="${xOf(stops.at(-1)!)}" y="${
            yOf(value(all.at(-1)!))
          }" dy="-6" text-anchor="end" fill="${colour}">${preset}</text>`;
      }),
      "</g>",
    ];
  });
  const width = PANELS.length * PANEL.width;
  const height = PANEL.height;
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" font-family="sans-serif" font-size="11">
<rect width="${width}" height="${height}" fill="#fff"/>\n${panels.join("\n")}\n</svg>\n`;
}

/** Where a value lies on a logarithmic axis from the first tick (0) to the last (1). */
function shareOf(value: number, ticks: readonly number[]): number {
  return Math.max(0, Math.min(1, Math.log(value / ticks[0]!) / Math.log(ticks.at(-1)! / ticks[0]!)));
}
