import type { CollectedSpan } from "./span_collector.ts";
import type { Trace, TraceRow, TraceSummary } from "./trace_types.ts";

/** The maximum number of steps shown for a trace. */
export const ROWS_MAX = 200;
/** The number of latest traces among which the slowest are chosen. */
export const LATEST_MAX = 200;
/** The maximum number of traces in the list. */
export const LISTED_MAX = 50;

/** Joins spans into traces. A visible span whose parent is hidden begins a trace of its own. */
export function buildTraces(spans: ReadonlyMap<string, CollectedSpan>, maySee: (service: string) => boolean): Trace[] {
  const isVisible = ({ service, kind, recorder }: CollectedSpan): boolean =>
    maySee(service) && (kind === "request" || maySee(recorder));
  const visible = [...spans.values()].filter(isVisible).sort((a, b) => a.startMs - b.startMs);
  const children = Map.groupBy(visible, ({ parent }) => parent);
  const isRoot = ({ parent, kind }: CollectedSpan): boolean => {
    if (parent === null) return true;
    const above = spans.get(parent);
    // A span whose parent is missing (still running, or dropped) starts no trace. An event's span is the exception,
    // because an event may be handled long after it was published.
    return above === undefined ? kind === "event" : !isVisible(above);
  };
  return visible.filter(isRoot).map((root) => traceOf(root, children));
}

/** The slowest of the latest traces, of one service or of all. Streams come last. */
export function slowestOf(traces: readonly Trace[], service: string | undefined): TraceSummary[] {
  return traces.filter(({ rows }) => service === undefined || rows.some((row) => row.service === service))
    .slice(-LATEST_MAX).map(({ summary }) => summary)
    .sort((a, b) => Number(a.isStream) - Number(b.isStream) || b.durationMs - a.durationMs).slice(0, LISTED_MAX);
}

function traceOf(root: CollectedSpan, children: ReadonlyMap<string | null, readonly CollectedSpan[]>): Trace {
  const rows: TraceRow[] = [];
  let isCut = false;
  const add = (span: CollectedSpan, depth: number, offsetMs: number): void => {
    isCut ||= rows.length === ROWS_MAX;
    if (isCut) return;
    const below = children.get(span.id) ?? [];
    // The caller's span and the handler's span of one call are shown as one row.
    const handler = below.length === 1 && below[0]!.kind === "handler" ? below[0] : undefined;
    const inner = handler ?? span;
    const innerMs = offsetMs + delayMs(span, inner);
    const { kind, name, durationMs, code } = span;
    const isWaiting = inner.kind === "request" || inner.kind === "call";
    const work = isWaiting
      ? null
      : { offsetMs: innerMs, durationMs: inner.durationMs, instance: inner.instance, node: inner.node };
    rows.push({ depth, kind, service: inner.service, name, code, offsetMs, durationMs, work });
    for (const child of children.get(inner.id) ?? []) add(child, depth + 1, innerMs + delayMs(inner, child));
  };
  add(root, 0, 0);
  const { id, kind, service, name, startMs, isStream } = root;
  const durationMs = Math.max(...rows.map((row) => row.durationMs));
  const code = rows.find((row) => row.code !== "OK")?.code ?? "OK";
  return { summary: { id, kind, service, name, startMs, isStream, durationMs, code, steps: rows.length }, rows, isCut };
}

/**
 * Returns a child span's offset in its parent. If clock skew puts a handler outside its call, it is centered in the
 * call.
 */
function delayMs(parent: CollectedSpan, child: CollectedSpan): number {
  const measuredMs = child.startMs - parent.startMs;
  const slackMs = parent.durationMs - child.durationMs;
  const isOutside = child.kind === "handler" && (measuredMs < 0 || measuredMs > slackMs);
  return Math.max(0, isOutside ? slackMs / 2 : measuredMs);
}
