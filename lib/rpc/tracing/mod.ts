/**
 * Traces of calls, sent to an OpenTelemetry collector: OTLP over HTTP, as JSON.
 *
 * **Each process sends its own spans**, as with any OpenTelemetry SDK, and is set up by the same variables
 * (`trace_settings.ts`). Without an endpoint it loads nothing but `tracer_from_environment.ts`, and a call pays for one
 * comparison.
 *
 * **The first process decides.** It samples one trace in a hundred, and the others follow the flag in `traceparent`. A call
 * that is not sampled gets no ids until somebody asks for them.
 *
 * **A collector never holds up a call** (`span_exporter.ts`). Spans wait in a bounded queue, and one batch is on its way at a
 * time. A full queue drops new spans, and the log says how many.
 *
 * Turned down (decision 0080): OpenTelemetry's SDK in every worker, and spans that travel through the agent.
 */
export { tracerFromEnvironment } from "./tracer_from_environment.ts";
export type { OtlpTracer } from "./otlp_tracer.ts";
