import type { Code } from "../../base/mod.ts";

/** W3C Trace Context, level 1: version, trace id, parent id, flags. A later version may have more behind them. */
const TRACEPARENT = /^(?!ff)[0-9a-f]{2}-(?!0{32})([0-9a-f]{32})-(?!0{16})([0-9a-f]{16})-([0-9a-f]{2})(?:$|(?<!^00.*)-)/;
const SAMPLED_FLAG = 1;

/** The default fraction of new traces that are sampled. */
export const SAMPLED_SHARE = 0.01;

/** The content of a `traceparent`. Ids are hex digits. */
export interface TraceContext {
  readonly traceId: string;
  readonly spanId: string;
  readonly flags: number;
}

/** A sampled piece of work, from its start to its end. */
export interface Span {
  /** The `traceparent` for calls made within this span. */
  readonly traceparent: string;
  /** Starts a child span for an outgoing call. */
  call(service: string, method: string): Span;
  /** Ends the span. `code` is undefined for a success. */
  end(code: Code | undefined): void;
}

/** Decides which calls of a server are sampled, and records them (`lib/rpc/tracing`). */
export interface Tracer {
  /** Starts the span of a call that has arrived; undefined if the call is not sampled. */
  serve(service: string, method: string, received: string | undefined): Span | undefined;
}

/**
 * Parses a `traceparent`. Returns undefined for invalid text, which the specification says to ignore (section 3.2.2).
 */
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

/** Formats a `traceparent` of version 00. */
export function writeTraceparent({ traceId, spanId, flags }: TraceContext): string {
  return `00-${traceId}-${spanId}-${flags.toString(16).padStart(2, "0")}`;
}

/**
 * Returns the `traceparent` for a call: a new span in the caller's trace, or a new trace. Unless `sampled` is given, it
 * keeps the caller's sampling decision, and samples one new trace in a hundred.
 */
export function continueTrace(received: string | undefined, sampled?: boolean): string {
  const parent = readTraceparent(received);
  sampled ??= parent === undefined ? Math.random() < SAMPLED_SHARE : isSampled(parent);
  return writeTraceparent(childContext(parent, sampled));
}
