import { parseDurationMs, SECOND } from "../../base/mod.ts";
import type { ReleaseAffinity, RemoteCallOptions } from "../../rpc/routing/mod.ts";
import type { Span, Tracer } from "../../rpc/mod.ts";
import type { Step } from "../../rpc/recording/mod.ts";
import type { Method } from "../../schema/mod.ts";
import type { Grant } from "../access/mod.ts";
import { quoted, refusal, type RequestRecorder, takesStream, traceOf } from "../http_mapping/mod.ts";

/** The default timeout of a non-streaming call. */
export const PLAIN_TIMEOUT_MS = 30 * SECOND;

/** The options that a request's headers give its call, and the gateway's span of it. */
export interface CallContext {
  readonly options: RemoteCallOptions;
  readonly span: Pick<Span, "end"> | undefined;
}

/** Reads `traceparent`, `Cell-Trace` and `Cell-Timeout`. A client may shorten the method's deadline, and not lengthen it. */
export function readCallHeaders(
  request: Request,
  { service, name, method, grant, http, affinity, wait }: {
    service: string;
    name: string;
    method: Method;
    grant: Grant;
    http?: Uint8Array | undefined;
    affinity?: ReleaseAffinity | undefined;
    wait?: Step | undefined;
  },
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
  return { options, span: { end: (code) => (span.end(code), recorded.end(code)) } };
}

function timeoutMsOf(text: string): number {
  const timeoutMs = parseDurationMs(text);
  if (timeoutMs !== undefined) return timeoutMs;
  throw refusal("INVALID_ARGUMENT", `Cell-Timeout: expected a duration such as 500ms or 2s, found ${quoted(text)}`);
}
