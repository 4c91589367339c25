import { figuresOf, HistogramSum, type Work } from "../../service/inspect/mod.ts";
import type { Durations } from "../../net/wire/mod.ts";
import type { Call } from "../poller/mod.ts";
import { FAULT_SHARE_WARN } from "./call_findings.ts";
import type { CallRow, MethodRow, Rates } from "./overview_types.ts";
import type { Level } from "./level.ts";

/** The maximum number of methods shown per service. The busiest are chosen. */
const METHODS_SHOWN_MAX = 20;
const OTHERS = "*";

/** Returns the call rate, error rate and percentiles of `work`. */
export function ratesOf(work: readonly Work[]): Rates {
  const { cpuShare: _, ...rates } = figuresOf(work);
  return rates;
}

/** The methods of one service that were called, sorted by name. */
export function methodRows(work: readonly Work[]): MethodRow[] {
  const parts = work.flatMap(({ outcomes, perSecond }) =>
    outcomes.map(({ method, code, hasStreams, durations }) => {
      const rate = durations.counts.reduce((sum, count) => sum + count, 0) * perSecond;
      return {
        method,
        code,
        durations: hasStreams ? undefined : durations,
        calls: rate,
        errors: code === "OK" ? 0 : rate,
      };
    })
  );
  return [...Map.groupBy(parts, ({ method }) => method)].map(([method, own]) => {
    const failed = [...Map.groupBy(own.filter(({ code }) => code !== "OK"), ({ code }) => code)];
    const codes = failed.sort((a, b) => added(b[1]).errorsPerSecond - added(a[1]).errorsPerSecond).map(([code]) =>
      code
    );
    return { method, ...added(own), codes };
  }).sort((a, b) => b.callsPerSecond - a.callsPerSecond).slice(0, METHODS_SHOWN_MAX)
    .sort((a, b) => a.method < b.method ? -1 : 1);
}

/**
 * Returns one row for each caller and callee in `calls`, if the callee is in `levels`, the health of each service. A
 * row whose calls fail gets the callee's health. Callers that the viewer may not see are anonymized.
 */
export function callRows(
  calls: readonly Call[],
  work: readonly Work[],
  levels: ReadonlyMap<string, Level>,
  maySee: (service: string) => boolean,
): CallRow[] {
  const keyOf = (from: string, to: string) => `${to} ${from === "" || maySee(from) ? from : OTHERS}`;
  const parts = Map.groupBy(
    work.flatMap(({ service: to, callers, perSecond }) =>
      callers.map(({ service, calls, errors, durations }) => ({
        key: keyOf(service, to),
        calls: calls * perSecond,
        errors: errors * perSecond,
        durations,
      }))
    ),
    ({ key }) => key,
  );
  const keys = new Set(calls.filter(({ to }) => levels.has(to)).map(({ from, to }) => keyOf(from, to)));
  return [...keys].sort().map((key) => {
    const to = key.slice(0, key.indexOf(" "));
    const from = key.slice(key.indexOf(" ") + 1);
    const rates = added(parts.get(key) ?? []);
    const isFailing = rates.errorsPerSecond >= rates.callsPerSecond * FAULT_SHARE_WARN;
    return { from, to, ...rates, level: rates.callsPerSecond === 0 ? "off" : isFailing ? levels.get(to)! : "ok" };
  });
}

function added(parts: readonly { calls: number; errors: number; durations: Durations | undefined }[]): Rates {
  const sum = new HistogramSum();
  for (const { durations } of parts) if (durations !== undefined) sum.add(durations);
  return {
    callsPerSecond: parts.reduce((total, { calls }) => total + calls, 0),
    errorsPerSecond: parts.reduce((total, { errors }) => total + errors, 0),
    p50Micros: sum.percentileMicros(0.5),
    p99Micros: sum.percentileMicros(0.99),
  };
}
