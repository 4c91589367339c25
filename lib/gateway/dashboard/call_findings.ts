import { figuresOf, RECENT_MS_MAX, type Work } from "../../service/inspect/mod.ts";
import { isProxyMethod, PROXY_METHODS } from "../../service/proxy_protocol/mod.ts";
import { judged, placeOf } from "./cluster_finding.ts";
import type { ClusterFinding } from "./overview_types.ts";
import { durationText, microsText, percentText } from "./page/number_format.ts";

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
/** The fraction of server faults at which a service or instance gets a warning. */
export const FAULT_SHARE_WARN = 0.01;
const FAULT_SHARE_BAD = 0.05;
/**
 * Errors of any code cause a warning at this fraction of at least `ERROR_CALLS_MIN` calls, since the requests are
 * unlikely to be all wrong.
 */
const ERROR_SHARE_WARN = 0.9;
const ERROR_CALLS_MIN = 5;
/**
 * A service is slow if its p99 is this many times the usual one and `SLOW_MICROS_MIN` longer, over at least
 * `SLOW_CALLS_MIN` calls.
 */
const SLOW_FACTOR = 4;
const SLOW_MICROS_MIN = 100_000;
const SLOW_CALLS_MIN = 20;

/** The calls that one instance has handled. */
export interface InstanceWork {
  readonly service: string;
  readonly node: string;
  readonly instance: string;
  readonly work: readonly Work[];
}

/** The calls that one service has handled. */
export interface ServiceWork {
  /** The calls of the last few seconds. */
  readonly now: readonly InstanceWork[];
  /** The calls of the last `RECENT_MS_MAX`, for the instances that had errors in that time. */
  readonly lately: readonly InstanceWork[];
}

interface Faults {
  readonly share: number;
  /** The method and code that failed most often; empty if none did. */
  readonly most: string;
}

/**
 * Reports calls that fail, or take far longer than `usualP99Micros`. Failures stay visible for a while after they end.
 */
export function callFindings(
  service: string,
  { now, lately }: ServiceWork,
  usualP99Micros: number | undefined,
): ClusterFinding[] {
  return [
    ...failures(service, now, lately),
    ...(usualP99Micros === undefined ? [] : slowness(service, now, usualP99Micros)),
  ];
}

/** Reports failing calls. Each instance is judged alone, so healthy instances do not hide a failing one. */
function failures(service: string, now: readonly InstanceWork[], lately: readonly InstanceWork[]): ClusterFinding[] {
  const above = (instances: readonly InstanceWork[], share: number) =>
    instances.filter(({ work }) => faultsOf(work).share >= share);
  const ill = above(now, FAULT_SHARE_WARN);
  if (ill.length > 0) {
    const { share, most: text } = faultsOf(workOf(now));
    const code = above(ill, FAULT_SHARE_BAD).length > 0 ? "calls-failing" : "some-calls-failing";
    return [judged(code, `fails ${percentText(share)} of its calls`, { service, ...placeOf(ill), text })];
  }
  const errors = faultsOf(workOf(now), (code) => code !== "OK");
  if (errors.share >= ERROR_SHARE_WARN && workOf(now).reduce((sum, { calls }) => sum + calls, 0) >= ERROR_CALLS_MIN) {
    const refusing = now.filter(({ work }) => work.some(({ errors }) => errors > 0));
    return [judged("calls-refused", "refuses nearly all calls", { service, ...placeOf(refusing), text: errors.most })];
  }
  const wereIll = above(lately, FAULT_SHARE_WARN);
  if (wereIll.length === 0) return [];
  const headline = `had failed calls in the last ${durationText(RECENT_MS_MAX)}`;
  const text = faultsOf(workOf(wereIll)).most;
  return [judged("calls-failed", headline, { service, ...placeOf(wereIll), text })];
}

function slowness(service: string, now: readonly InstanceWork[], usualMicros: number): ClusterFinding[] {
  const limitMicros = Math.max(usualMicros * SLOW_FACTOR, usualMicros + SLOW_MICROS_MIN);
  const p99Of = (work: readonly Work[]) => figuresOf(work).p99Micros ?? 0;
  const work = workOf(now);
  if (work.reduce((sum, { calls }) => sum + calls, 0) < SLOW_CALLS_MIN || p99Of(work) <= limitMicros) return [];
  const text = `p99 is ${microsText(p99Of(work))}, usually ${microsText(usualMicros)}`;
  const slow = now.filter(({ work }) => p99Of(work) > limitMicros);
  return [judged("calls-slow", "is slow", { service, ...placeOf(slow), text })];
}

function faultsOf(work: readonly Work[], isFault = (code: string) => FAULTS.has(code)): Faults {
  const rates = new Map<string, number>();
  let all = 0;
  let faults = 0;
  for (const { calls, errors, outcomes, perSecond } of work) {
    all += calls * perSecond;
    if (errors === 0) continue;
    for (const { method, code, durations } of outcomes.filter(({ code }) => isFault(code))) {
      const rate = durations.counts.reduce((sum, count) => sum + count, 0) * perSecond;
      const what = failureText(method, code);
      rates.set(what, (rates.get(what) ?? 0) + rate);
      faults += rate;
    }
  }
  return { share: all === 0 ? 0 : faults / all, most: [...rates].sort((a, b) => b[1] - a[1])[0]?.[0] ?? "" };
}

/**
 * Describes a failure without naming the proxy methods, which users do not know. A worker counts a 5xx response as
 * UNKNOWN.
 */
function failureText(method: string, code: string): string {
  if (!isProxyMethod(method)) return `${method} answers ${code}`;
  const { tcp, port, exposed } = PROXY_METHODS;
  if (method === tcp || method === port || method === exposed) return `connections fail with ${code}`;
  return code === "UNKNOWN" ? "requests are answered with 5xx" : `requests fail with ${code}`;
}

function workOf(instances: readonly InstanceWork[]): Work[] {
  return instances.flatMap(({ work }) => work);
}
