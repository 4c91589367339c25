import type { Placed } from "../../lib/cluster/vivaldi_role/mod.ts";
import { pcaProjection } from "../../lib/vivaldi/mod.ts";
import { formatRtt } from "./rtt_format.ts";

/**
 * The output of `cell topology --map --json`: the nodes, projected onto the first two principal components of their
 * coordinates.
 */
export interface NodeMap {
  /** The share of the coordinates' variance that the map shows, from 0 to 1. */
  shown: number;
  nodes: { name: string; id: string; isSelf: boolean; xMs: number; yMs: number; heightMs: number; error: number }[];
}

/** A terminal's cell is about twice as high as wide. */
const CELL_ASPECT = 2;
const ROWS_MAX = 20;
const COLUMNS = { min: 20, max: 100 };
/** The minimum span of the map, so that nodes on one machine do not look far apart. */
const SPAN_MS_MIN = 1;
const SCALE_COLUMNS = 10;
const SVG = { width: 800, heightMax: 600, margin: 90, scale: 100 };
const SVG_LEGEND = "red: this node; ring: a node's height";

/** Projects the nodes' coordinates onto a 2D map. `placed` must not be empty. */
export function nodeMapOf(placed: readonly Placed[]): NodeMap {
  const { points, shown } = pcaProjection(placed.map(({ coordinate }) => coordinate.vector));
  const nodes = placed.map(({ name, id, isSelf, coordinate: { heightMs, error } }, index) => {
    const [xMs, yMs] = points[index]!;
    return { name, id, isSelf, xMs, yMs, heightMs, error };
  });
  return { shown, nodes };
}

/**
 * Draws the map for a terminal. Nodes in one character cell share a mark. Names that do not fit are listed below the
 * map.
 */
export function mapLines(map: NodeMap, width: number): string[] {
  const columns = Math.max(COLUMNS.min, Math.min(COLUMNS.max, width)) - 2;
  const { msPerUnit, height, points } = fitted(map, columns - 1, (ROWS_MAX - 1) * CELL_ASPECT);
  const grid = Array.from({ length: Math.round(height / CELL_ASPECT) + 1 }, () => Array<string>(columns).fill(" "));
  const marks = points.map(({ x, y, node }) => ({ node, column: Math.round(x), row: Math.round(y / CELL_ASPECT) }));
  const cells = [...Map.groupBy(marks, ({ row, column }) => row * columns + column).values()];
  for (const cell of cells) {
    const { row, column } = cell[0]!;
    grid[row]![column] = cell.some(({ node }) => node.isSelf) ? "*" : cell.length > 1 ? "#" : "o";
  }
  const unnamed = cells.flatMap((cell) => {
    const names = cell.map(({ node }) => node.name);
    return writeBeside(grid[cell[0]!.row]!, cell[0]!.column, names.join(",")) ? [] : names;
  });
  return [
    `┌${"─".repeat(columns)}┐`,
    ...grid.map((row) => `│${row.join("")}│`),
    `└${"─".repeat(columns)}┘`,
    `├${"─".repeat(SCALE_COLUMNS - 1)}┤ ${formatRtt(SCALE_COLUMNS * msPerUnit)}`,
    "* this node   # several",
    shownText(map),
    ...(unnamed.length === 0 ? [] : [`no room for the names of: ${unnamed.join(", ")}`]),
  ];
}

/** Draws the map as an SVG document. The ring around a node shows the height of its network coordinate. */
export function mapSvg(map: NodeMap): string {
  const { width, heightMax, margin, scale } = SVG;
  const ringMsMax = Math.max(...map.nodes.map(({ heightMs }) => heightMs));
  const { msPerUnit, height, points } = fitted(map, width - 2 * margin, heightMax - 2 * margin, ringMsMax / margin);
  const bottom = Math.ceil(height) + 2 * margin;
  const marks = points.map(({ x, y, node: { name, isSelf, heightMs } }) => {
    const ring = (heightMs / msPerUnit).toFixed(1);
    // A node's label extends toward the middle of the picture, where there is room for a long name.
    const anchor = margin + x < width / 2 ? "start" : "end";
    return `<g transform="translate(${(margin + x).toFixed(1)} ${(margin + y).toFixed(1)})">` +
      `<circle r="${ring}" fill="none" stroke="#bbb"/><circle r="4" fill="${isSelf ? "#d00000" : "#0072b2"}"/>` +
      `<text y="-8" text-anchor="${anchor}">${
        name.replace(/[^\w.-]/gu, (mark) => `&#${mark.codePointAt(0)};`)
      }</text></g>`;
  });
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${bottom}" font-family="sans-serif" font-size="12">`,
    `<rect width="${width}" height="${bottom}" fill="#fff"/>`,
    ...marks,
    `<path d="M20 ${bottom - 20}h${scale}" stroke="#000"/>`,
    `<text x="${scale + 30}" y="${bottom - 16}">${formatRtt(scale * msPerUnit)}; ${
      shownText(map)
    }; ${SVG_LEGEND}</text>`,
    "</svg>\n",
  ].join("\n");
}

/** Scales the nodes' positions to fit a box, with the same scale for both axes. */
function fitted({ nodes }: NodeMap, width: number, heightMax: number, msPerUnitMin = 0) {
  const xs = nodes.map(({ xMs }) => xMs);
  const ys = nodes.map(({ yMs }) => yMs);
  const left = Math.min(...xs);
  const top = Math.min(...ys);
  const widthMs = Math.max(...xs) - left;
  const heightMs = Math.max(...ys) - top;
  const msPerUnit = Math.max(Math.max(widthMs, SPAN_MS_MIN) / width, heightMs / heightMax, msPerUnitMin);
  const points = nodes.map((node) => ({ node, x: (node.xMs - left) / msPerUnit, y: (node.yMs - top) / msPerUnit }));
  return { msPerUnit, height: heightMs / msPerUnit, points };
}

/** Writes a name to the right of a mark, else to its left. False if both sides are taken. */
function writeBeside(row: string[], column: number, name: string): boolean {
  const isFree = (from: number): boolean =>
    from >= 0 && from + name.length <= row.length &&
    row.slice(Math.max(0, from - 1), from + name.length + 1).every((cell) => cell === " ");
  const start = [column + 2, column - name.length - 1].find(isFree);
  if (start !== undefined) row.splice(start, name.length, ...name.split(""));
  return start !== undefined;
}

function shownText({ shown }: NodeMap): string {
  return `shows ${Math.round(100 * shown)} % of the variance`;
}
