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
 * **A failed or slow call is recorded when it ends**, by each process for itself. Until then an unsampled handler only
 * notes the times of its nested calls (`span_step.ts`). Such late spans are linked by ids that calls carry anyway: the
 * request's id, and the span id in `traceparent`. The trace lacks only the inside of callees that were fast and
 * succeeded. Ordinary spans never displace these from their half of the store (`span_store.ts`).
 *
 * **Spans are sent only while a dashboard is open** (`recorded_span.ts`). The reserved method `spans` reads the latest
 * ones.
 *
 * Turned down: the sampled flag of `traceparent`. Any HTTP client can set it, and it already controls which spans a
 * collector gets.
 */
export {
  admitsLate,
  hasRoomFor,
  OpenSpan,
  type RecordedSpan,
  SPAN_ID,
  SPAN_MESSAGE_MAX,
  type SpanHead,
  SPANS_PER_PROCESS_MAX,
  spansAfter,
} from "./recorded_span.ts";
export { isRecordedEvent, recordedEventId } from "./recorded_events.ts";
export { groupOf, isFailure, latestOfEachGroup, SLOW_MS } from "./span_group.ts";
export { type Step, type StepOwner, WAIT_ID_PREFIX, WAIT_MS_MIN } from "./span_step.ts";
export { TRACES_VARIABLE, TraceSampler } from "./trace_sampler.ts";
