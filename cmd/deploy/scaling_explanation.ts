import { boundsText } from "../../lib/deploy/consequences/mod.ts";
import type { ScalingReport } from "../../lib/service/agent_api/mod.ts";
import { hasLoadRule, isScaling } from "../../lib/service/scaling_rules/mod.ts";
import { formatDuration } from "../options/duration.ts";
import type { Style } from "../terminal/color.ts";
import { onOneLine } from "../terminal/escape_controls.ts";
import { type Column, titledTable } from "../terminal/table.ts";

const left = (title: string): Column => ({ title, align: "left" });
const right = (title: string): Column => ({ title, align: "right" });

/** Formats the output of `cell scale --why`. */
export function scalingLines(report: ScalingReport, style: Style, now: Date): string[] {
  const { gauges, notes, shares, decisions } = report;
  const section = (columns: readonly Column[], rows: readonly string[][]): string[] =>
    rows.length === 0 ? [] : ["", ...titledTable(columns, rows, style)];
  return [
    headline(report, style),
    ...notes.map((note) => `  ${onOneLine(note)}`),
    ...section(
      [left("MEASURED"), right("ASKS FOR")],
      gauges.map(({ metric, text, instances }) => [text, metric === "p99" ? "-" : instances.toFixed(1)]),
    ),
    ...section(
      [left("NODE"), right("SHARE"), right("UP"), right("WEIGHT"), right("ROOM")],
      shares.map((
        { node, share, serving, weight, room },
      ) => [node, String(share), String(serving), weight?.toFixed(1) ?? "-", room === null ? "-" : String(room)]),
    ),
    ...section(
      [right("AGO"), right("FROM"), right("TO"), left("REASON")],
      decisions.map((
        { at, from, to, reason },
      ) => [formatDuration(Math.max(0, now.getTime() - at.getTime())), String(from), String(to), reason]),
    ),
  ];
}

function headline(report: ScalingReport, style: Style): string {
  const { service, mode, wanted, cooldownMs } = report;
  const { nearMs } = report.rules;
  const near = nearMs === undefined ? "" : `within ${formatDuration(nearMs)} of its callers`;
  const how = {
    auto: hasLoadRule(report.rules)
      ? `by its load${near && ` and ${near}`}: ${boundsText(report)}, cooldown ${formatDuration(cooldownMs)}`
      : `${near}: ${boundsText(report)}`,
    fixed: `fixed by cell scale. To scale by load again: cell scale ${service} --auto`,
    manual: isScaling(report.rules)
      ? "fixed: every-node and exactly-one ignore targets"
      : 'as deployed or scaled. To scale by load: cpu_target = "70%" below [cell.biology] in cell.toml',
  }[mode];
  return `${style.bold(service)}: wanted ${wanted}, ${how}`;
}
