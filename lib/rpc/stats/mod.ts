/**
 * A server's statistics. `LatencySampler` chooses the calls that are timed, and `LatencyHistogram` counts their
 * durations. `CallerStatsTable` has the figures by calling service, and `UsageMeter` measures the process's CPU and
 * memory use.
 */
export { CALLERS_MAX, type CallerStats, CallerStatsTable } from "./caller_stats.ts";
export { LatencyHistogram } from "./latency_histogram.ts";
export { LatencySampler } from "./latency_sampler.ts";
export { serverLatencySummary } from "./server_latency_summary.ts";
export { UsageMeter } from "./process_usage_meter.ts";
