import { counted } from "../../lib/base/mod.ts";
import type { ShareOutcome } from "../../lib/deploy/model/mod.ts";
import type { Style } from "../terminal/color.ts";
import { locationText } from "../terminal/location_text.ts";
import { type Column, titledTable } from "../terminal/table.ts";

const COLUMNS: readonly Column[] = [
  { title: "NODE", align: "left" },
  { title: "REGION", align: "left" },
  { title: "INSTANCES", align: "right" },
  { title: "RELEASE", align: "right" },
  { title: "RESULT", align: "left" },
];

/** Formats the outcomes as a table with a row for each node. */
export function outcomeLines(outcomes: readonly ShareOutcome[], style: Style): string[] {
  const rows = outcomes.map((outcome) => [
    outcome.node,
    locationText(outcome),
    String(outcome.replicas),
    outcome.release === null ? "-" : String(outcome.release),
    resultOf(outcome, style),
  ]);
  return titledTable(COLUMNS, rows, style);
}

function resultOf({ action, up, error }: ShareOutcome, style: Style): string {
  if (error !== null) return `${style.red("failed")}: ${error.message.split("\n")[0]}`;
  return up === null ? `${action}` : style.green(`${counted(up, "instance")} up`);
}
