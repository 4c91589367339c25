/**
 * What a server measures. `LatencySampler` chooses the calls that are timed, and `LatencyHistogram` counts their
 * durations. `CallerStatsTable` has the figures by calling service, `UsageMeter` the CPU and memory of the process.
 */
export { CALLERS_MAX, type CallerStats, CallerStatsTable } from "./caller_stats.ts";
export { LatencyHistogram } from "./latency_histogram.ts";
export { LatencySampler } from "./latency_sampler.ts";
export { serverLatencySummary } from "./server_latency_summary.ts";
export { UsageMeter } from "./process_usage_meter.ts";
