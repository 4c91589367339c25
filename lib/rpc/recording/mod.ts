/**
 * Records a few calls of this process in memory, for the dashboard's traces.
 *
 * **A span knows only its parent.** The parent's id travels as the metadata `span`, and the gateway joins the spans of all
 * processes into trees. The span of a published event has the event's id, so stored events need no further field.
 *
 * **The first process decides** (`trace_sampler.ts`), by rate and not by share: a quiet service shows every call, and a busy
 * one pays for one trace a second. Any other call pays for a few comparisons.
 *
 * **Nothing leaves until a dashboard is open** (`recorded_span.ts`). The reserved method `spans` reads the latest spans.
 *
 * Turned down: the sampled flag of `traceparent`. Any HTTP client can set it, and it decides what a collector gets.
 */
export { OpenSpan, type RecordedSpan, SPAN_ID, SPANS_PER_PROCESS_MAX, spansAfter } from "./recorded_span.ts";
export { isRecordedEvent, recordedEventId } from "./recorded_events.ts";
export { TRACES_VARIABLE, TraceSampler } from "./trace_sampler.ts";
