import type { Style } from "../terminal/color.ts";
import { formatDuration, formatMicros } from "../options/duration.ts";
import type { InstanceSample, RouteSample } from "./route_sampler.ts";
import { type Column, titledTable } from "../terminal/table.ts";

const COLUMNS: readonly Column[] = [
  { title: "INSTANCE", align: "left" },
  { title: "VIA", align: "left", leftOut: 5 },
  { title: "LATENCY", align: "right" },
  { title: "IN FLIGHT", align: "right", leftOut: 1 },
  { title: "LOAD", align: "right", leftOut: 6 },
  { title: "HEALTH", align: "left" },
  { title: "BREAKER", align: "left" },
  { title: "WEIGHT", align: "right", leftOut: 3 },
  { title: "CALLS/S", align: "right", leftOut: 4 },
  { title: "ERRORS/S", align: "right", leftOut: 2 },
  { title: "SHARE", align: "right" },
];
const NOTHING = "-";

/** Formats the output of `cell route`: a row for each connected or unreachable instance, and a summary line. */
export function routeLines(sample: RouteSample, width: number | undefined, style: Style): string[] {
  const { service, strategy, listed, instances, unreachable, shareOf, counters } = sample;
  const rows = [
    ...instances.map((instance) => rowOf(instance, style)),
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

function rowOf(sample: InstanceSample, style: Style): string[] {
  const { instance, transport, latencyMs, inFlight, load, health, weight, share, isOnTrial } = sample;
  return [
    instance + (isOnTrial ? " (on trial)" : ""),
    transport,
    latencyMs === null ? NOTHING : formatMicros(latencyMs * 1000),
    String(inFlight),
    String(load),
    health === "up" ? health : style.red(health),
    breakerText(sample, style),
    String(weight),
    ...[sample.callsPerSecond, sample.errorsPerSecond].map((rate) => rate?.toLocaleString("en-US") ?? NOTHING),
    `${(100 * share).toFixed(1)} %`,
  ];
}

function breakerText({ breaker, ejectedUntil, ejectedFor }: InstanceSample, style: Style): string {
  if (ejectedUntil === null) return breaker;
  return style.red(`open for ${formatDuration(Math.max(0, ejectedUntil - Date.now()))}: ${ejectedFor}`);
}
