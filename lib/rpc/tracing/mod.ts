/**
 * Traces of calls, sent to an OpenTelemetry collector: OTLP over HTTP, as JSON.
 *
 * **Each process sends its own spans**, as with any OpenTelemetry SDK, and is configured by the same variables
 * (`trace_settings.ts`). Without an endpoint it loads only `tracer_from_environment.ts`, and the cost per call is one
 * comparison.
 *
 * **Sampling is head-based.** The first process samples one trace in a hundred, and the others follow the flag in
 * `traceparent`. An unsampled call generates its ids only when they are needed.
 *
 * **A collector never delays a call** (`span_exporter.ts`). Spans wait in a bounded queue, and one batch is in flight
 * at a time. A full queue drops new spans, and their number is logged.
 *
 * Turned down: OpenTelemetry's SDK in every worker, whose global state a service's own copy would share; and sending
 * spans through the agent, which a slow collector would then burden.
 */
export { tracerFromEnvironment } from "./tracer_from_environment.ts";
export type { OtlpTracer } from "./otlp_tracer.ts";
