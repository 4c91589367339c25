import { figuresOf, RECENT_MS_MAX, type Work } from "../../machine/mod.ts";
import type { Trouble } from "./overview_types.ts";
import { microsText, percentText } from "./page/figure_text.ts";

/**
 * Codes that say that the server is at fault: OpenTelemetry's list, and shed load. The others are answers to a wrong request,
 * such as NOT_FOUND. They count as errors and raise no alarm.
 */
const FAULTS: ReadonlySet<string> = new Set([
  "UNKNOWN",
  "DEADLINE_EXCEEDED",
  "UNIMPLEMENTED",
  "INTERNAL",
  "UNAVAILABLE",
  "DATA_LOSS",
  "RESOURCE_EXHAUSTED",
]);
/** From this share of faults on a service, or one of its instances, is in trouble. */
export const FAULT_SHARE_WARN = 0.01;
const FAULT_SHARE_BAD = 0.05;
/** A service is slow when its p99 is this many times the usual one, and this much longer, in this many calls. */
const SLOW_FACTOR = 4;
const SLOW_MICROS_MIN = 100_000;
const SLOW_CALLS_MIN = 20;

/** Work, and the name of the node that did it. */
export type PlacedWork = Work & { readonly node: string };

/** The work of one service in the last seconds, and in the last `RECENT_MS_MAX`. */
export interface ServiceWork {
  readonly now: readonly PlacedWork[];
  readonly lately: readonly PlacedWork[];
}

interface Faults {
  readonly share: number;
  /** The method and code that failed most often. */
  readonly most: string | undefined;
}

/** Calls that fail, or take far longer than `usualP99Micros`. Failures that have ended are told for a while. */
export function callTroubles(
  service: string,
  { now, lately }: ServiceWork,
  usualP99Micros: number | undefined,
): Trouble[] {
  const troubles: Trouble[] = [];
  const current = failing(now);
  const told = current ?? failing(lately);
  if (told !== undefined) {
    const share = percentText(told.share);
    troubles.push({
      level: current !== undefined && told.worstShare >= FAULT_SHARE_BAD ? "bad" : "warn",
      service,
      ...placeOf(told.work),
      headline: current === undefined
        ? `failed ${share} of its calls in the last ${RECENT_MS_MAX / 1000} s`
        : `fails ${share} of its calls`,
      detail: told.most ?? null,
    });
  }
  const limitMicros = usualP99Micros === undefined
    ? Infinity
    : Math.max(usualP99Micros * SLOW_FACTOR, usualP99Micros + SLOW_MICROS_MIN);
  const isSlow = (work: readonly Work[]) => (figuresOf(work).p99Micros ?? 0) > limitMicros;
  if (now.reduce((sum, { calls }) => sum + calls, 0) >= SLOW_CALLS_MIN && isSlow(now)) {
    const detail = `p99 is ${microsText(figuresOf(now).p99Micros)}, usually ${microsText(usualP99Micros!)}`;
    troubles.push({
      level: "warn",
      service,
      ...placeOf(byInstance(now).filter(isSlow).flat()),
      headline: "is slow",
      detail,
    });
  }
  return troubles;
}

/** The faults of a service, and the work of its instances that have too many. One ill instance among many counts. */
function failing(work: readonly PlacedWork[]): (Faults & { worstShare: number; work: PlacedWork[] }) | undefined {
  const ill = byInstance(work).map((own) => ({ own, share: faultsOf(own).share }))
    .filter(({ share }) => share >= FAULT_SHARE_WARN);
  if (ill.length === 0) return undefined;
  const worstShare = Math.max(...ill.map(({ share }) => share));
  return { ...faultsOf(work), worstShare, work: ill.flatMap(({ own }) => own) };
}

function faultsOf(work: readonly Work[]): Faults {
  const rates = new Map<string, number>();
  let [all, faults] = [0, 0];
  for (const { calls, errors, outcomes, perSecond } of work) {
    all += calls * perSecond;
    // A worker of the released version does not tell the codes of its errors.
    if (outcomes.length === 0) faults += errors * perSecond;
    for (const { method, code, durations } of outcomes.filter(({ code }) => FAULTS.has(code))) {
      const rate = durations.counts.reduce((sum, count) => sum + count, 0) * perSecond;
      const what = `${method} answers ${code}`;
      rates.set(what, (rates.get(what) ?? 0) + rate);
      faults += rate;
    }
  }
  return { share: all === 0 ? 0 : faults / all, most: [...rates].sort((a, b) => b[1] - a[1])[0]?.[0] };
}

function byInstance(work: readonly PlacedWork[]): PlacedWork[][] {
  return [...Map.groupBy(work, ({ node, instance }) => `${node} ${instance}`).values()];
}

function placeOf(work: readonly PlacedWork[]): Pick<Trouble, "nodes" | "instances"> {
  return {
    nodes: [...new Set(work.map(({ node }) => node))],
    instances: [...new Set(work.map(({ node, instance }) => `${node} ${instance}`))],
  };
}
