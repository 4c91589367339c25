import type { Style } from "../terminal/color.ts";
import { formatDuration, formatMicros } from "../options/duration.ts";
import type { InstanceSample, RouteSample } from "./route_sampler.ts";
import { type ItemColumn, titledTable } from "../terminal/table.ts";

const COLUMNS: readonly ItemColumn<InstanceSample>[] = [
  { title: "INSTANCE", align: "left", cell: ({ instance, isOnTrial }) => instance + (isOnTrial ? " (on trial)" : "") },
  { title: "VIA", align: "left", leftOut: 5, cell: ({ transport }) => transport },
  {
    title: "LATENCY",
    align: "right",
    cell: (one) => one.latencyMs === null ? NOTHING : formatMicros(one.latencyMs * 1000),
  },
  { title: "IN FLIGHT", align: "right", leftOut: 1, cell: ({ inFlight }) => String(inFlight) },
  { title: "LOAD", align: "right", leftOut: 6, cell: ({ load }) => String(load) },
  { title: "HEALTH", align: "left", cell: ({ health }, style) => health === "up" ? health : style.red(health) },
  { title: "BREAKER", align: "left", cell: breakerText },
  { title: "WEIGHT", align: "right", leftOut: 3, cell: ({ weight }) => String(weight) },
  { title: "CALLS/S", align: "right", leftOut: 4, cell: ({ callsPerSecond }) => rateText(callsPerSecond) },
  { title: "ERRORS/S", align: "right", leftOut: 2, cell: ({ errorsPerSecond }) => rateText(errorsPerSecond) },
  { title: "SHARE", align: "right", cell: ({ share }) => `${(100 * share).toFixed(1)} %` },
];
const NOTHING = "-";

/** Formats the output of `cell route`: a row for each connected or unreachable instance, and a summary line. */
export function routeLines(sample: RouteSample, width: number | undefined, style: Style): string[] {
  const { service, strategy, listed, instances, unreachable, shareOf, counters } = sample;
  const rows = [
    ...instances.map((instance) => COLUMNS.map(({ cell }) => cell(instance, style))),
    ...unreachable.map((id) => [id, NOTHING, NOTHING, NOTHING, NOTHING, style.red("no answer")]),
  ];
  const unused = listed - rows.length;
  const injected = counters.injectedErrors + counters.injectedDelays;
  const notes = [
    `${service}: ${strategy}`,
    shareOf === "all callers" ? "shares of all callers' calls" : "shares of this command's picks",
    ...unused > 0 ? [`${unused} more ${unused === 1 ? "instance is" : "instances are"} not needed from here`] : [],
    ...counters.retries + counters.hedges > 0 ? [`${counters.retries} retries, ${counters.hedges} hedges`] : [],
    ...injected > 0 ? [`${injected} injected faults`] : [],
  ];
  return [...titledTable(COLUMNS, rows, style, width), style.dim(notes.join("; "))];
}

function rateText(perSecond: number | null): string {
  return perSecond?.toLocaleString("en-US") ?? NOTHING;
}

function breakerText({ breaker, ejectedUntil, ejectedFor }: InstanceSample, style: Style): string {
  if (ejectedUntil === null) return breaker;
  return style.red(`open for ${formatDuration(Math.max(0, ejectedUntil - Date.now()))}: ${ejectedFor}`);
}
