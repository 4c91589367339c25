/**
 * Records a few calls of this process in memory, for the dashboard's traces.
 *
 * **A span stores only its parent's id.** That id is sent as the metadata `span`, and the gateway joins the spans of
 * all processes into trees. The span of a published event uses the event's id, so stored events need no extra field.
 *
 * **The first process of a trace decides whether to record it** (`trace_sampler.ts`). It samples at a fixed rate and
 * not a fixed fraction: a quiet service records every call, and a busy one records one trace a second. An unrecorded
 * call costs a few comparisons.
 *
 * **Spans are sent only while a dashboard is open** (`recorded_span.ts`). The reserved method `spans` reads the latest
 * ones.
 *
 * Turned down: the sampled flag of `traceparent`. Any HTTP client can set it, and it already controls which spans a
 * collector gets.
 */
export { OpenSpan, type RecordedSpan, SPAN_ID, SPANS_PER_PROCESS_MAX, spansAfter } from "./recorded_span.ts";
export { isRecordedEvent, recordedEventId } from "./recorded_events.ts";
export { TRACES_VARIABLE, TraceSampler } from "./trace_sampler.ts";
