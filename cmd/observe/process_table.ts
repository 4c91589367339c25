import { MIB } from "../../lib/base/mod.ts";
import type { RecentProcess, ServiceProcess } from "../../lib/service/inspect/mod.ts";
import type { Style } from "../terminal/color.ts";
import { formatDuration, formatMicros } from "../options/duration.ts";
import { SANDBOX_COLUMNS, type WithSandbox } from "./sandbox_columns.ts";
import { styleState } from "../terminal/state_color.ts";
import { type ItemColumn, itemTable } from "../terminal/table.ts";

/** In a narrow terminal, the columns that another column or `--json` duplicates are dropped first. */
const COLUMNS: readonly ItemColumn<ServiceProcess>[] = [
  { title: "SERVICE", align: "left", leftOut: 2, cell: ({ service }) => service },
  { title: "INSTANCE", align: "left", cell: ({ instance }) => instance },
  { title: "PID", align: "right", leftOut: 6, cell: ({ pid }) => or(pid, String) },
  { title: "STATE", align: "left", cell: ({ state }, style) => styleState(state, style) },
  { title: "SPECIES", align: "left", leftOut: 1, cell: ({ species }) => species ?? UNKNOWN },
  { title: "UP", align: "right", leftOut: 5, cell: ({ uptimeMs }) => or(uptimeMs, formatDuration) },
  { title: "RESTARTS", align: "right", leftOut: 4, cell: ({ restarts }) => String(restarts) },
  { title: "NOW", align: "right", leftOut: 9, cell: ({ inFlight }) => or(inFlight, String) },
  { title: "CALLS/S", align: "right", leftOut: 10, cell: ({ callsPerSecond }) => or(callsPerSecond, formatRate) },
  { title: "P50", align: "right", leftOut: 3, cell: ({ p50Micros }) => or(p50Micros, formatWholeMicros) },
  { title: "P99", align: "right", leftOut: 7, cell: ({ p99Micros }) => or(p99Micros, formatWholeMicros) },
  { title: "MEMORY", align: "right", leftOut: 8, cell: ({ memoryBytes }) => or(memoryBytes, formatMemory) },
  { title: "CPU", align: "right", leftOut: 11, cell: ({ cpuShare }) => or(cpuShare, formatShare) },
];
const UNKNOWN = "-";
/** Minimum widths that fit typical values, so that columns do not jump when the figures change every second. */
const STEADY_WIDTHS: { [title: string]: number } = { STATE: 8, UP: 9, "CALLS/S": 7, P50: 7, P99: 7, MEMORY: 9, CPU: 5 };
const ERRORS_AT = COLUMNS.findIndex(({ title }) => title === "P50");
const STEADY_COLUMNS: readonly ItemColumn<RecentProcess>[] = [
  ...COLUMNS.slice(0, ERRORS_AT),
  { title: "ERR/S", align: "right", leftOut: 7.5, cell: (process) => or(process.errorsPerSecond ?? null, formatRate) },
  ...COLUMNS.slice(ERRORS_AT),
];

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
  const columns = isSteady
    ? STEADY_COLUMNS.map((column) => ({ ...column, widthMin: STEADY_WIDTHS[column.title] ?? 0 }))
    : [...COLUMNS, ...errorColumns(processes)];
  return tableOf(columns, processes, style, width);
}

/** Like `processTable`, for several nodes, with columns for the node and the release. */
export function clusterTable(
  processes: readonly (ServiceProcess & WithSandbox & { readonly node: string })[],
  width: number | undefined,
  style: Style,
): string[] {
  const columns: ItemColumn<typeof processes[number]>[] = [
    { title: "NODE", align: "left", cell: ({ node }) => node },
    ...COLUMNS,
    { title: "RELEASE", align: "right", cell: ({ release }) => or(release, String) },
    ...errorColumns(processes),
  ];
  return tableOf(columns, processes, style, width);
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

/** The column with the number of failed calls, if a process has any. */
function errorColumns(processes: readonly ServiceProcess[]): ItemColumn<ServiceProcess>[] {
  if (!processes.some(({ errors }) => errors)) return [];
  return [{ title: "ERRORS", align: "right", leftOut: 10.5, cell: ({ errors }) => or(errors, String) }];
}

/** Formats the table. If the processes include their sandboxes, adds the sandbox columns and drops no column. */
function tableOf<Process extends WithSandbox>(
  columns: readonly ItemColumn<NoInfer<Process>>[],
  processes: readonly Process[],
  style: Style,
  width: number | undefined,
): string[] {
  if (processes.every(({ sandbox }) => sandbox === undefined)) return itemTable(columns, processes, style, width);
  return itemTable([...columns, ...SANDBOX_COLUMNS], processes, style);
}

/** Formats a latency. Services count whole microseconds, so 0 is shown as "<1 us". */
function formatWholeMicros(micros: number): string {
  return micros < 1 ? "<1 us" : formatMicros(micros);
}

function or(value: number | null, format: (value: number) => string): string {
  return value === null ? UNKNOWN : format(value);
}
