import { parseDurationMs, SECOND } from "../../base/mod.ts";
import type { RemoteCallOptions } from "../../rpc/routing/mod.ts";
import { continueTrace, readTraceparent, type Span, type Tracer, writeTraceparent } from "../../rpc/mod.ts";
import type { Method } from "../../schema/mod.ts";
import { quoted, refusal, takesStream } from "../http_mapping/mod.ts";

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
  { service, name, method }: { service: string; name: string; method: Method },
  tracer: Tracer | undefined,
): CallContext {
  const options: RemoteCallOptions = { signal };
  const timeout = headers.get("cell-timeout");
  if (timeout !== null) {
    const ownMs = method.timeoutMs ?? (method.resultStream || takesStream(method) ? Infinity : PLAIN_TIMEOUT_MS);
    options.timeoutMs = Math.min(timeoutMsOf(timeout), ownMs);
  }
  const parent = readTraceparent(headers.get("traceparent") ?? undefined);
  const received = parent && writeTraceparent(parent);
  const span = tracer?.serve(service, name, received);
  // The service is told of a decision against sampling, or it would draw a second time.
  const trace = tracer === undefined ? received : span?.traceparent ?? received ?? continueTrace(undefined, false);
  if (trace !== undefined) options.trace = trace;
  return { options, span };
}

function timeoutMsOf(text: string): number {
  const timeoutMs = parseDurationMs(text);
  if (timeoutMs !== undefined) return timeoutMs;
  throw refusal("INVALID_ARGUMENT", `Cell-Timeout: expected a duration such as 500ms or 2s, found ${quoted(text)}`);
}
