import { groupOf, isFailure, latestOfEachGroup } from "../../rpc/recording/mod.ts";
import { isProxyMethod } from "../../service/proxy_protocol/mod.ts";
import { isWait, type JoinedStep, joinSteps } from "./join_steps.ts";
import type { CollectedSpan } from "./span_collector.ts";
import type { Trace, TraceRow, TraceSummary } from "./trace_types.ts";

/** The maximum number of steps shown for a trace. */
export const ROWS_MAX = 200;
/** The number of latest traces among which the slowest are chosen. */
export const LATEST_MAX = 200;
/** The maximum number of the latest traces in the list. */
export const LISTED_MAX = 50;
/** The maximum number of failed and slow traces that the list has besides, whatever their age. */
export const LISTED_FAILED_OR_SLOW_MAX = 200;

/** Joins spans into traces. A visible span whose parent is hidden begins a trace of its own. */
export function buildTraces(spans: ReadonlyMap<string, CollectedSpan>, maySee: (service: string) => boolean): Trace[] {
  const isVisible = ({ service, kind, recorder }: CollectedSpan): boolean =>
    maySee(service) && (kind === "request" || recorder === "gateway" || maySee(recorder));
  const visible = [...spans.values()].filter(isVisible).sort((a, b) => a.startMs - b.startMs);
  const children = Map.groupBy(visible, ({ parent }) => parent);
  const isRoot = (span: CollectedSpan): boolean => {
    const { parent, kind, name } = span;
    if (parent === null) return true;
    const above = spans.get(parent);
    if (above !== undefined) return !isVisible(above);
    // A span whose parent is missing (still running, or dropped) starts no trace, with two exceptions. An event may be
    // handled long after it was published. The caller of a failed or slow handler may have recorded nothing.
    return kind === "event" || (kind === "handler" && !isProxyMethod(name) && groupOf(span) !== undefined);
  };
  return visible.filter(isRoot).map((root) => traceOf(root, children));
}

/** The slowest of the latest traces and the failed and slow ones, of one service or of all. Streams come last. */
export function slowestOf(traces: readonly Trace[], service: string | undefined): TraceSummary[] {
  const all = traces.filter(({ rows }) => service === undefined || rows.some((row) => row.service === service))
    .map(({ summary }) => summary);
  const slowestFirst = (a: TraceSummary, b: TraceSummary): number =>
    Number(a.isStream) - Number(b.isStream) || b.durationMs - a.durationMs;
  const latest = all.slice(-LATEST_MAX).sort(slowestFirst).slice(0, LISTED_MAX);
  return [...new Set([...latest, ...latestOfEachGroup(all, LISTED_FAILED_OR_SLOW_MAX)])].sort(slowestFirst);
}

/** Whether any step of a trace has failed. */
export function hasFailed({ rows }: Trace): boolean {
  return rows.some(({ code }) => isFailure(code));
}

function traceOf(root: CollectedSpan, children: ReadonlyMap<string | null, readonly CollectedSpan[]>): Trace {
  const rows: TraceRow[] = [];
  let isCut = false;
  let request = root.request;
  const add = ({ span, wait, handler }: JoinedStep, depth: number, offsetMs: number): void => {
    isCut ||= rows.length === ROWS_MAX;
    if (isCut) return;
    const { kind, name, code } = span;
    const isCaller = kind === "request" || kind === "call";
    const own = [...children.get(span.id) ?? [], ...handler === undefined ? [] : [handler]];
    // The caller's span, its waits and the handler's span of one call are shown as one row.
    const below = isCaller ? own.filter((child) => !isWait(child)) : own;
    const inner = isCaller && below.length === 1 && below[0]!.kind === "handler" ? below[0]! : span;
    const innerMs = offsetMs + delayMs(span, inner);
    const work = isCaller && inner === span
      ? null
      : { offsetMs: innerMs, durationMs: inner.durationMs, instance: inner.instance, node: inner.node };
    const waits = (isCaller ? [wait ?? span, ...own] : []).filter(isWait)
      .map(({ startMs, durationMs }) => ({ offsetMs: Math.max(0, offsetMs + startMs - span.startMs), durationMs }));
    const fromMs = wait === undefined ? offsetMs : waits[0]!.offsetMs;
    const durationMs = span.durationMs + (offsetMs - fromMs);
    // The handler knows more than its caller, which may be an outsider or a gateway.
    const message = code === "OK" ? null : inner.message ?? span.message ?? null;
    request ??= inner.request;
    rows.push({ depth, kind, service: inner.service, name, code, message, offsetMs: fromMs, durationMs, work, waits });
    const nested = inner === span ? below : children.get(inner.id) ?? [];
    // A row has at most three of these spans.
    for (const step of joinSteps(nested.slice(0, 3 * ROWS_MAX))) {
      add(step, depth + 1, innerMs + delayMs(inner, step.span));
    }
  };
  add({ span: root }, 0, 0);
  const { id, kind, service, name, startMs, isStream } = root;
  const durationMs = Math.max(...rows.map((row) => row.durationMs));
  const code = rows.find((row) => row.code !== "OK")?.code ?? "OK";
  const message = rows.find((row) => row.message !== null)?.message ?? null;
  const summary = { id, kind, service, name, startMs, isStream, durationMs, code, message, steps: rows.length };
  return { summary, rows, isCut, request: request ?? (kind === "request" ? id : null) };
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
