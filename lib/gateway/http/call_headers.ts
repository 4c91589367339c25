import { parseDurationMs, SECOND } from "../../base/mod.ts";
import type { RemoteCallOptions } from "../../rpc/routing/mod.ts";
import type { Span, Tracer } from "../../rpc/mod.ts";
import type { Method } from "../../schema/mod.ts";
import { quoted, refusal, takesStream, traceOf } from "../http_mapping/mod.ts";

/** The deadline of a call without streams whose method has none. */
export const PLAIN_TIMEOUT_MS = 30 * SECOND;

/** The options that a request's headers give its call, and the gateway's span of it if it is sampled. */
export interface CallContext {
  readonly options: RemoteCallOptions;
  readonly span: Span | undefined;
}

/** Reads `traceparent` and `Cell-Timeout`. A client may shorten the method's deadline, and not lengthen it. */
export function readCallHeaders(
  { headers, signal }: Request,
  { service, name, method, http }: { service: string; name: string; method: Method; http?: Uint8Array | undefined },
  tracer: Tracer | undefined,
): CallContext {
  const options: RemoteCallOptions = http === undefined ? { signal } : { signal, http };
  const timeout = headers.get("cell-timeout");
  if (timeout !== null) {
    const ownMs = method.timeoutMs ?? (method.resultStream || takesStream(method) ? Infinity : PLAIN_TIMEOUT_MS);
    options.timeoutMs = Math.min(timeoutMsOf(timeout), ownMs);
  }
  const { trace, span } = traceOf(headers, service, name, tracer);
  if (trace !== undefined) options.trace = trace;
  return { options, span };
}

function timeoutMsOf(text: string): number {
  const timeoutMs = parseDurationMs(text);
  if (timeoutMs !== undefined) return timeoutMs;
  throw refusal("INVALID_ARGUMENT", `Cell-Timeout: expected a duration such as 500ms or 2s, found ${quoted(text)}`);
}
