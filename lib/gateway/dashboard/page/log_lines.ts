/** The lines of the log card, which come from a stream and from searches. */
import type { LogRow } from "../overview_types.ts";
import { timeView } from "./card_parts.ts";
import { h, type Shape } from "./virtual_dom.ts";

/** Where a line came from. */
export type Source = "stream" | "search";

/** A line on the page. Its shape is built once, so that a redraw can skip it. */
export interface Line {
  readonly time: number;
  readonly identity: string;
  /** "both" once the other source has given the line too. */
  source: Source | "both";
  readonly shape: Shape;
}

let linesMade = 0;

/** Adds rows, and sorts by time. A line that both sources give is kept once, and one that was printed twice stays twice. */
export function withRows(lines: readonly Line[], rows: readonly LogRow[], source: Source): Line[] {
  const ofOther = lines.filter((line) => line.source !== source && line.source !== "both");
  const twins = Map.groupBy(ofOther, ({ identity }) => identity);
  const all = [...lines];
  for (const row of rows) {
    const identity = `${row.time} ${row.node} ${row.instance} ${row.stream} ${row.text}`;
    const twin = twins.get(identity)?.shift();
    if (twin === undefined) all.push({ time: row.time, identity, source, shape: lineView(row) });
    else twin.source = "both";
  }
  return all.sort((a, b) => a.time - b.time);
}

function lineView({ time, node, instance, stream, text }: LogRow): Shape {
  return h(
    "div",
    { key: linesMade++, class: `line ${stream}` },
    timeView(time),
    " ",
    h("span", { class: "origin" }, `${node} ${instance}`),
    " ",
    h("span", { class: "text" }, text),
  );
}
