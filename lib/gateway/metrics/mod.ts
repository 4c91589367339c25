/**
 * `GET /metrics`: the processes of this node, for Prometheus. Each node's gateway is a separate target, so nothing is
 * counted twice.
 *
 * **Counters belong to services, not to processes** (`service_totals.ts`). Prometheus treats a falling counter as a
 * reset, so a sum over the live instances would turn every swap into a burst of calls. `ServiceTotals` adds the
 * increase of each process instead. A draining instance leaves its final reading, and the totals are kept in a file
 * across restarts of the gateway. An instance label was rejected, because it creates new series with every deploy.
 *
 * **Buckets begin at 1 µs and grow by a factor of 4.** OpenTelemetry's begin at 5 ms, by which nearly every call has
 * ended. Powers of two are also bounds of the workers' own buckets, so no count is interpolated.
 *
 * prom-client was rejected: its histograms take single observations instead of counts, and the text format needs only
 * 40 lines.
 */
export { serveMetrics } from "./serve_metrics.ts";
