/**
 * `GET /metrics`: the processes of this node, for Prometheus. Each node's gateway is a target of its own, so no figure is
 * counted twice.
 *
 * **Counters belong to services, not to processes** (`service_totals.ts`). Prometheus takes a counter that falls for
 * one that began again at zero, so a sum over the live instances would turn every swap into a burst of calls.
 * `ServiceTotals` adds the increase of each process instead. An instance that drains leaves its last reading, and the
 * totals are kept in a file across restarts of the gateway. Turned down: a label for the instance, which makes new
 * series with every deploy.
 *
 * **Buckets begin at 1 µs and grow by 4.** OpenTelemetry's begin at 5 ms, where nearly every call has ended. Powers of two
 * are also bounds of the workers' own buckets, so no count is estimated from a neighbour's.
 *
 * Turned down: prom-client. Its histograms take single observations, not counts, and the text format is 40 lines.
 */
export { serveMetrics } from "./serve_metrics.ts";
