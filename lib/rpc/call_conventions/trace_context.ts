import type { Code } from "../../base/mod.ts";

/** W3C Trace Context, level 1: version, trace id, parent id, flags. A later version may have more behind them. */
const TRACEPARENT = /^(?!ff)[0-9a-f]{2}-(?!0{32})([0-9a-f]{32})-(?!0{16})([0-9a-f]{16})-([0-9a-f]{2})(?:$|(?<!^00.*)-)/;
const SAMPLED_FLAG = 1;

/** The share of new traces that are sampled, unless a tracer is told another one. */
export const SAMPLED_SHARE = 0.01;

/** The content of a `traceparent`. Ids are hex digits. */
export interface TraceContext {
  readonly traceId: string;
  readonly spanId: string;
  readonly flags: number;
}

/** A sampled piece of work, from its start to its end. */
export interface Span {
  /** The `traceparent` for the calls that belong to it. */
  readonly traceparent: string;
  /** Starts the span of a call that it makes. */
  call(service: string, method: string): Span;
  /** `code` is undefined for a success. */
  end(code: Code | undefined): void;
}

/** Decides which calls of a server are sampled, and records them (`lib/rpc/tracing`). */
export interface Tracer {
  /** Starts the span of a call that has arrived; undefined if the call is not sampled. */
  serve(service: string, method: string, received: string | undefined): Span | undefined;
}

/** Undefined for text that is no traceparent, which the specification says to drop (section 3.2.2). */
export function readTraceparent(text: string | undefined): TraceContext | undefined {
  if (text === undefined) return undefined;
  const [, traceId, spanId = "", flags = ""] = TRACEPARENT.exec(text) ?? [];
  return traceId === undefined ? undefined : { traceId, spanId, flags: parseInt(flags, 16) };
}

/** Whether the caller has sampled its trace. */
export function isSampled({ flags }: TraceContext): boolean {
  return (flags & SAMPLED_FLAG) !== 0;
}

/** A new span in the trace of `parent`, or in a new trace. */
export function childContext(parent: TraceContext | undefined, sampled: boolean): TraceContext {
  const random = crypto.getRandomValues(Buffer.alloc(24)).toString("hex");
  const flags = (parent?.flags ?? 0) & ~SAMPLED_FLAG | Number(sampled);
  return { traceId: parent?.traceId ?? random.slice(0, 32), spanId: random.slice(32), flags };
}

/** The text of version 00. */
export function writeTraceparent({ traceId, spanId, flags }: TraceContext): string {
  return `00-${traceId}-${spanId}-${flags.toString(16).padStart(2, "0")}`;
}

/**
 * The `traceparent` of a call: it continues its caller's trace under a span of its own, or begins a trace. Unless `sampled`
 * says otherwise, it is sampled if its caller's is, and one new trace in a hundred.
 */
export function continueTrace(received: string | undefined, sampled?: boolean): string {
  const parent = readTraceparent(received);
  sampled ??= parent === undefined ? Math.random() < SAMPLED_SHARE : isSampled(parent);
  return writeTraceparent(childContext(parent, sampled));
}
