/**
 * What a server measures. `LatencySampler` chooses the calls that are timed, and `LatencyHistogram` counts their
 * durations. `CallerStatsTable` has the figures by calling service, `UsageMeter` the CPU and memory of the process.
 */
export { type CallerStats, CallerStatsTable } from "./caller_stats.ts";
export { LatencyHistogram } from "./latency_histogram.ts";
export { LatencySampler } from "./latency_sampler.ts";
export { serverLatencies } from "./server_latencies.ts";
export { UsageMeter } from "./usage_meter.ts";
