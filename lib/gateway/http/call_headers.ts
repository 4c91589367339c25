import { parseDurationMs, SECOND } from "../../base/mod.ts";
import type { RemoteCallOptions } from "../../rpc/routing/mod.ts";
import type { Tracer } from "../../rpc/mod.ts";
import { quoted, refusal, type RequestRecorder, takesStream, traceOf } from "../http_mapping/mod.ts";
import { type CallContext, type Target } from "./call_steps.ts";

/** The default timeout of a non-streaming call. */
export const PLAIN_TIMEOUT_MS = 30 * SECOND;

/** Reads `traceparent`, `Cell-Trace` and `Cell-Timeout`. A client may shorten the method's deadline, and not lengthen it. */
export function readCallHeaders(
  request: Request,
  { service, name, method, grant, http, affinity, wait }: Target,
  tracer: Tracer | undefined,
  recorder: RequestRecorder,
): CallContext {
  const { headers, signal } = request;
  const options: RemoteCallOptions = http === undefined ? { signal } : { signal, http };
  if (affinity !== undefined) options.affinity = affinity;
  const isStream = method.resultStream || takesStream(method);
  const timeout = headers.get("cell-timeout");
  if (timeout !== null) {
    const ownMs = method.timeoutMs ?? (isStream ? Infinity : PLAIN_TIMEOUT_MS);
    options.timeoutMs = Math.min(timeoutMsOf(timeout), ownMs);
  }
  const { trace, span } = traceOf(headers, service, name, tracer);
  if (trace !== undefined) options.trace = trace;
  const chosenId = grant.observes ? headers.get("cell-trace") : null;
  const recorded = recorder.ofCall(request, { service, name, isStream, chosenId, wait }, options);
  if (recorded === undefined || span === undefined) return { options, span: span ?? recorded };
  return { options, span: { end: (code, message) => (span.end(code), recorded.end(code, message)) } };
}

function timeoutMsOf(text: string): number {
  const timeoutMs = parseDurationMs(text);
  if (timeoutMs !== undefined) return timeoutMs;
  throw refusal("INVALID_ARGUMENT", `Cell-Timeout: expected a duration such as 500ms or 2s, found ${quoted(text)}`);
}
