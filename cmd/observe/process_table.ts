import { MIB } from "../../lib/base/mod.ts";
import type { RecentProcess, ServiceProcess } from "../../lib/service/inspect/mod.ts";
import type { Style } from "../terminal/color.ts";
import { formatDuration, formatMicros } from "../options/duration.ts";
import { SANDBOX_COLUMNS, sandboxCells, type WithSandbox } from "./sandbox_columns.ts";
import { styleState } from "../terminal/state_color.ts";
import { type Column, titledTable } from "../terminal/table.ts";

/** In a narrow terminal, the columns that another column or `--json` duplicates are dropped first. */
const COLUMNS: readonly Column[] = [
  { title: "SERVICE", align: "left", leftOut: 2 },
  { title: "INSTANCE", align: "left" },
  { title: "PID", align: "right", leftOut: 6 },
  { title: "STATE", align: "left" },
  { title: "SPECIES", align: "left", leftOut: 1 },
  { title: "UP", align: "right", leftOut: 5 },
  { title: "RESTARTS", align: "right", leftOut: 4 },
  { title: "NOW", align: "right", leftOut: 9 },
  { title: "CALLS/S", align: "right", leftOut: 10 },
  { title: "P50", align: "right", leftOut: 3 },
  { title: "P99", align: "right", leftOut: 7 },
  { title: "MEMORY", align: "right", leftOut: 8 },
  { title: "CPU", align: "right", leftOut: 11 },
];
const ERRORS_COLUMN: Column = { title: "ERRORS", align: "right", leftOut: 10.5 };
const UNKNOWN = "-";
/** Minimum widths that fit typical values, so that columns do not jump when the figures change every second. */
const STEADY_WIDTHS: { [title: string]: number } = { STATE: 8, UP: 9, "CALLS/S": 7, P50: 7, P99: 7, MEMORY: 9, CPU: 5 };
const ERRORS_AT = COLUMNS.findIndex(({ title }) => title === "P50");
const STEADY_COLUMNS = COLUMNS.toSpliced(ERRORS_AT, 0, { title: "ERR/S", align: "right", leftOut: 7.5 })
  .map((column) => ({ ...column, widthMin: STEADY_WIDTHS[column.title] ?? 0 }));

/**
 * Formats processes as a table. `width` is the terminal's width; if it is undefined, no column is dropped. `isSteady`
 * keeps column widths stable as figures change, and adds a column for errors per second.
 */
export function processTable(
  processes: readonly (RecentProcess & WithSandbox)[],
  width: number | undefined,
  style: Style,
  isSteady = false,
): string[] {
  if (!isSteady) {
    return tableWithErrors(
      processes,
      COLUMNS,
      processes.map((process) => row(process, style)),
      style,
      width,
    );
  }
  const rows = processes.map((process) =>
    row(process, style).toSpliced(ERRORS_AT, 0, or(process.errorsPerSecond ?? null, formatRate))
  );
  return tableOf(processes, STEADY_COLUMNS, rows, style, width);
}

/** Like `processTable`, for several nodes, with columns for the node and the release. */
export function clusterTable(
  processes: readonly (ServiceProcess & WithSandbox & { readonly node: string })[],
  width: number | undefined,
  style: Style,
): string[] {
  const columns: Column[] = [{ title: "NODE", align: "left" }, ...COLUMNS, { title: "RELEASE", align: "right" }];
  const rows = processes.map((process) => [process.node, ...row(process, style), or(process.release, String)]);
  return tableWithErrors(processes, columns, rows, style, width);
}

/** Formats bytes as MiB with one decimal place. */
export function formatMemory(bytes: number): string {
  return `${(bytes / MIB).toFixed(1)} MiB`;
}

/** Formats a rate, with a decimal place only below 10: `0`, `0.3`, `12`, `1,234`. */
export function formatRate(perSecond: number): string {
  if (perSecond === 0) return "0";
  if (perSecond < 0.05) return "<0.1";
  return perSecond < 9.95 ? perSecond.toFixed(1) : Math.round(perSecond).toLocaleString("en-US");
}

/** A share of one core in percent: `0%`, `0.4%`, `37%`, `160%`. */
export function formatShare(share: number): string {
  const percent = share * 100;
  return percent >= 0.05 && percent < 9.95 ? `${percent.toFixed(1)}%` : `${Math.round(percent)}%`;
}

/** Adds a column with the number of failed calls, if a process has any. */
function tableWithErrors(
  processes: readonly (ServiceProcess & WithSandbox)[],
  columns: readonly Column[],
  rows: readonly (readonly string[])[],
  style: Style,
  width: number | undefined,
): string[] {
  if (!processes.some(({ errors }) => errors)) return tableOf(processes, columns, rows, style, width);
  const counted = processes.map(({ errors }, index) => [...rows[index]!, or(errors, String)]);
  return tableOf(processes, [...columns, ERRORS_COLUMN], counted, style, width);
}

/** Formats the table. If the processes include their sandboxes, adds the sandbox columns and drops no column. */
function tableOf(
  processes: readonly WithSandbox[],
  columns: readonly Column[],
  rows: readonly (readonly string[])[],
  style: Style,
  width: number | undefined,
): string[] {
  if (processes.every(({ sandbox }) => sandbox === undefined)) return titledTable(columns, rows, style, width);
  const wide = processes.map((process, index) => [...rows[index]!, ...sandboxCells(process)]);
  return titledTable([...columns, ...SANDBOX_COLUMNS], wide, style);
}

function row(process: ServiceProcess, style: Style): string[] {
  return [
    process.service,
    process.instance,
    or(process.pid, String),
    styleState(process.state, style),
    process.species ?? UNKNOWN,
    or(process.uptimeMs, formatDuration),
    String(process.restarts),
    or(process.inFlight, String),
    or(process.callsPerSecond, formatRate),
    or(process.p50Micros, formatWholeMicros),
    or(process.p99Micros, formatWholeMicros),
    or(process.memoryBytes, formatMemory),
    or(process.cpuShare, formatShare),
  ];
}

/** Formats a latency. Services count whole microseconds, so 0 is shown as "<1 us". */
function formatWholeMicros(micros: number): string {
  return micros < 1 ? "<1 us" : formatMicros(micros);
}

function or(value: number | null, format: (value: number) => string): string {
  return value === null ? UNKNOWN : format(value);
}
