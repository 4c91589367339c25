import { continueTrace, readTraceparent, type Span, type Tracer, writeTraceparent } from "../../rpc/mod.ts";

/** The trace that the call for a request continues, and the gateway's span of it if it is sampled. */
export function traceOf(
  headers: Headers,
  service: string,
  method: string,
  tracer: Tracer | undefined,
): { trace: string | undefined; span: Span | undefined } {
  const parent = readTraceparent(headers.get("traceparent") ?? undefined);
  const received = parent && writeTraceparent(parent);
  const span = tracer?.serve(service, method, received);
  // Pass on a decision not to sample, or the service would decide again.
  const trace = tracer === undefined ? received : span?.traceparent ?? received ?? continueTrace(undefined, false);
  return { trace, span };
}
