import { isRecordedEvent, OpenSpan, type TraceSampler } from "../recording/mod.ts";
import type { ActiveCall } from "./active_call.ts";

/** Gives a call a span for the dashboard if its caller or publisher has one, or if `sampler` lets it begin a trace. */
export function recordCall(call: ActiveCall, callerSpan: string | undefined, sampler: TraceSampler): void {
  const { event, served: { name, hasStreams: isStream } } = call;
  const parent = callerSpan ?? (event !== undefined && isRecordedEvent(event.id) ? event.id : null);
  if (parent === null && !(isFirstOfTrace(call) && sampler.take())) return;
  const kind = event === undefined ? "handler" : "event";
  call.recorded = OpenSpan.begin({ parent, kind, service: call.service, name, isStream });
}

/**
 * Whether a call may begin a trace. A nested call (it has a `traceparent`) or a gateway's call may not, because its
 * caller has already decided against recording. The delivery of an event may, even with a `traceparent`.
 */
function isFirstOfTrace(call: ActiveCall): boolean {
  return (call.receivedTrace === undefined || call.event !== undefined) && call.served.proxyKind === undefined &&
    call.callerService !== "gateway";
}
