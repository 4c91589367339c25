/** OTLP's JSON: the mapping of protobuf, except that ids are hex digits and enums are numbers. No I/O. */
import type { TraceContext } from "../call_conventions/mod.ts";

/** The attributes of a span or resource: integers and strings. */
export type Attributes = Record<string, string | number>;

/** A span that has ended. Times are milliseconds of `performance.now`. */
export interface EndedSpan {
  readonly context: TraceContext;
  readonly parentSpanId: string | undefined;
  readonly name: string;
  readonly kind: keyof typeof KINDS;
  readonly startedAtMs: number;
  readonly endedAtMs: number;
  readonly attributes: Attributes;
  readonly isError: boolean;
}

const KINDS = { server: 2, client: 3 };
const STATUS_ERROR = 2;
const NANOS_PER_MS = 1_000_000;

/** The body of one export. `originMs` is the time of day at which `performance.now` was 0. */
export function exportJson(resource: Attributes, spans: readonly EndedSpan[], originMs: number): string {
  // A double cannot hold the nanoseconds since 1970, so they are summed as bigints and travel as text.
  const originNanos = BigInt(Math.round(originMs * 1000)) * 1000n;
  const nanos = (ms: number): string => String(originNanos + BigInt(Math.round(ms * NANOS_PER_MS)));
  return JSON.stringify({
    resourceSpans: [{
      resource: { attributes: keyValues(resource) },
      scopeSpans: [{
        scope: { name: "cell" },
        spans: spans.map(({ context, parentSpanId, name, kind, startedAtMs, endedAtMs, attributes, isError }) => ({
          traceId: context.traceId,
          spanId: context.spanId,
          parentSpanId,
          flags: context.flags,
          name,
          kind: KINDS[kind],
          startTimeUnixNano: nanos(startedAtMs),
          endTimeUnixNano: nanos(endedAtMs),
          attributes: keyValues(attributes),
          status: isError ? { code: STATUS_ERROR } : {},
        })),
      }],
    }],
  });
}

function keyValues(attributes: Attributes): object[] {
  return Object.entries(attributes).map(([key, value]) => ({
    key,
    value: typeof value === "number" ? { intValue: String(value) } : { stringValue: value.toWellFormed() },
  }));
}
