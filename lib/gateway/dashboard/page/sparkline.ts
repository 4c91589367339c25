import { h, type Shape } from "./virtual_dom.ts";

const WIDTH = 360;
const HEIGHT = 30;
const PADDING = 2;

/** A moment to mark in a graph. `position` is from 0 (oldest) to 1 (now). */
export interface GraphMark {
  readonly position: number;
  readonly title: string;
}

/** The values as a line above zero, the newest at the right edge. A null is a gap. `pointer` is from 0 to 1. */
export function sparkline(
  values: readonly (number | null)[],
  label: string,
  pointer: number | undefined,
  marks: readonly GraphMark[],
): Shape {
  const most = Math.max(0, ...values.map((value) => value ?? 0));
  const x = (at: number) => (at * WIDTH / (values.length - 1)).toFixed(1);
  const y = (value: number) => (HEIGHT - PADDING - (most === 0 ? 0 : value / most) * (HEIGHT - 2 * PADDING)).toFixed(1);
  const runs: number[][] = [];
  for (const [at, value] of values.entries()) {
    if (value === null) continue;
    if (runs.at(-1)?.at(-1) === at - 1) runs.at(-1)!.push(at);
    else runs.push([at]);
  }
  // Repeat the first point, so that a run of one point is drawn as a dot.
  const points = (run: number[]) => [run[0]!, ...run].map((at) => `${x(at)} ${y(values[at]!)}`).join("L");
  return h(
    "svg",
    {
      class: most === 0 ? "spark flat" : "spark",
      viewBox: `0 0 ${WIDTH} ${HEIGHT}`,
      preserveAspectRatio: "none",
      role: "img",
      "aria-label": label,
    },
    h("path", { class: "axis", d: `M0 ${y(0)}H${WIDTH}` }),
    h("path", { class: "area", d: runs.map((run) => `M${points(run)}V${y(0)}H${x(run[0]!)}z`).join("") }),
    h("path", { class: "curve", d: runs.map((run) => `M${points(run)}`).join("") }),
    marks.map(({ position, title }) => {
      const d = `M${(position * WIDTH).toFixed(1)} 0v${HEIGHT}`;
      return h("g", { class: "deploy" }, h("title", {}, title), h("path", { d }), h("path", { class: "target", d }));
    }),
    pointer !== undefined &&
      h("path", { class: "pointer", d: `M${x(Math.round(pointer * (values.length - 1)))} 0v${HEIGHT}` }),
  );
}
