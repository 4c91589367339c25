import { readTraceparent } from "../call_conventions/mod.ts";
import { admitsLate, isRecordedEvent, OpenSpan, type SpanHead, type TraceSampler } from "../recording/mod.ts";
import type { ActiveCall } from "./active_call.ts";

/** Gives a call a span for the dashboard if its caller or publisher has one, or if `sampler` lets it begin a trace. */
export function recordCall(call: ActiveCall, callerSpan: string | undefined, sampler: TraceSampler): void {
  const { event } = call;
  const parent = callerSpan ?? (event !== undefined && isRecordedEvent(event.id) ? event.id : null);
  if (parent === null && !(isFirstOfTrace(call) && sampler.take())) return;
  call.recorded = OpenSpan.begin(headOf(call, parent));
}

/** Gives a span to a call that has just ended without one, if it has failed or was slow. */
export function recordLate(call: ActiveCall, durationMs: number, sampler: TraceSampler | undefined): void {
  if (sampler === undefined || sampler.isOff || call.recorded !== undefined || call.isHealthCheck) return;
  if (call.served.proxyKind !== undefined && call.receivedRequestId === undefined) return;
  const { service, errorCode: code = "OK", steps } = call;
  if (!admitsLate({ service, code, durationMs, isStream: isStream(call) })) return;
  const { spanId } = readTraceparent(call.trace)!;
  call.recorded = OpenSpan.late(headOf(call, lateParentOf(call)), spanId, performance.now() - durationMs, steps);
}

/** The id that the caller's span gets if it is recorded late, too. */
function lateParentOf({ event, callerService, served, receivedTrace, requestId }: ActiveCall): string | null {
  if (event !== undefined) return null;
  // A gateway passes on its client's `traceparent`, which names no span of Cell.
  const isFromGateway = callerService === "gateway" || served.proxyKind !== undefined;
  return (isFromGateway ? undefined : readTraceparent(receivedTrace)?.spanId) ?? requestId ?? null;
}

function headOf(call: ActiveCall, parent: string | null): SpanHead {
  const kind = call.event === undefined ? "handler" : "event";
  const { service, method: name, requestId: request } = call;
  return { parent, kind, service, name, isStream: isStream(call), ...request !== undefined && { request } };
}

/** A proxied HTTP request travels as a stream, but it can be slow. */
function isStream({ served }: ActiveCall): boolean {
  return served.hasStreams && served.proxyKind !== "http";
}

/**
 * Whether a call may begin a trace. A nested call (it has a `traceparent`) or a gateway's call may not, because its
 * caller has already decided against recording. The delivery of an event may, even with a `traceparent`.
 */
function isFirstOfTrace(call: ActiveCall): boolean {
  return (call.receivedTrace === undefined || call.event !== undefined) && call.served.proxyKind === undefined &&
    call.callerService !== "gateway";
}
